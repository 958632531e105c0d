name: Feature request
description: Suggest a metric, an alert or another improvement.
labels: [enhancement]
body:
  - type: textarea
    id: problem
    attributes:
      label: What problem do you want to solve?
      description: If it caused an incident, describe what you saw and how you found the cause.
    validations:
      required: true
  - type: textarea
    id: proposal
    attributes:
      label: What do you propose?
