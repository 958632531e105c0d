# There is one target for each binary, and all of them run as user 65532. `make release` builds the
# same images without Docker.
#   docker build --target etcd_exporter -t etcd_exporter .
FROM golang:1.26 AS source
RUN install -d -m 1777 /rootfs/var/tmp
WORKDIR /src
COPY go.mod go.sum ./
RUN go mod download
COPY . .
ARG VERSION=devel
ENV CGO_ENABLED=0 GOFLAGS="-trimpath -tags=disable_grpc_modules"
ENV LDFLAGS="-s -w -X github.com/prometheus/common/version.Version=${VERSION}"

FROM source AS build
RUN go build -ldflags "$LDFLAGS" -o /out/ ./cmd/etcd_exporter ./cmd/etcd_remediator

FROM source AS build_drill
RUN go build -ldflags "$LDFLAGS" -o /out/ ./cmd/etcd_restore_drill

FROM scratch AS base
COPY --from=source /etc/ssl/certs/ca-certificates.crt /etc/ssl/certs/
# Snapshots are unpacked in /var/tmp. COPY keeps the mode only of directories inside its source.
COPY --from=source /rootfs/ /
ENV PATH=/bin
USER 65532:65532

FROM base AS etcd_restore_drill
COPY --from=build_drill /out/etcd_restore_drill /bin/
ENTRYPOINT ["/bin/etcd_restore_drill"]

FROM base AS etcd_remediator
COPY --from=build /out/etcd_remediator /bin/
ENTRYPOINT ["/bin/etcd_remediator"]

# The last target is the default.
FROM base AS etcd_exporter
COPY --from=build /out/etcd_exporter /bin/
ENTRYPOINT ["/bin/etcd_exporter"]
