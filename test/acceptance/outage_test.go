// SPDX-License-Identifier: Apache-2.0

//go:build slow && linux

package acceptance

func outageScenarios() []scenario { return nil }
