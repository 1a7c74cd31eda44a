# PostgreSQL and Patroni from Debian's packages. It needs no registry, because it bootstraps Debian
# inside the image from `corral image build node`.
ARG NODE_IMAGE=corral/node
FROM $NODE_IMAGE AS bootstrap
RUN apt-get update && apt-get install -y --no-install-recommends mmdebstrap
# Every node loads the image, so this omits the largest unused files: the JIT compiler and the manuals.
RUN mmdebstrap --variant=essential --include=postgresql,patroni,python3-etcd --skip=chroot/mount \
  --dpkgopt=force-unsafe-io trixie /rootfs \
  && cd /rootfs && rm -rf usr/lib/*/libLLVM* usr/lib/*/libz3* usr/lib/postgresql/*/lib/bitcode \
  usr/lib/postgresql/*/lib/llvmjit* usr/share/doc usr/share/man usr/share/locale var/lib/postgresql/*

FROM scratch
COPY --from=bootstrap /rootfs /
ENV PATH=/usr/lib/postgresql/17/bin:/usr/bin
USER postgres
ENTRYPOINT ["patroni"]
