# The NATS server from Debian's package. It needs no registry, because it downloads the package
# inside the image from `corral image build node`.
ARG NODE_IMAGE=corral/node
FROM $NODE_IMAGE AS package
RUN apt-get update && apt-get download nats-server && dpkg --extract nats-server_*.deb /
# Every node loads the image, so it contains only the server and its shared libraries.
RUN mkdir /rootfs \
  && cp --parents /usr/sbin/nats-server $(ldd /usr/sbin/nats-server | grep -o '/[^ ]*') /rootfs

FROM scratch
COPY --from=package /rootfs /
ENTRYPOINT ["/usr/sbin/nats-server"]
