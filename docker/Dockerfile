# Corral's images, one build target each. `corral image build` assembles the build context from this
# directory and these additions:
#   programs/NAME.mjs   the bundled programs of this target only, some with a V8 code cache
#   program-names       the programs that a node installs as commands
#   entries/NAME        launchers for a program or a cluster, in images without a shell
#   node-binary/        usr/bin/node
#   libs/               Node's shared libraries and a few basic system files, for BASE=scratch
#   units/              the unit files and other files that every node ships
#   installation/       a runnable copy of Corral, as in the npm package
# BASE is an image with Node, or scratch. ROOT is a Debian image: a minimal one for `cli`, and one with
# the packages in packages.txt for `node`.
ARG BASE=scratch
ARG ROOT=scratch

FROM ${BASE} AS etcd2
COPY libs/ node-binary/ component/ /
COPY programs/ /usr/lib/corral/
COPY entries/etcd entries/etcdctl entries/etcdutl /
EXPOSE 2379 2380 4001 7001
HEALTHCHECK --interval=60s --timeout=10s CMD ["/usr/bin/node", "/usr/lib/corral/health.mjs", "etcd2"]
ENTRYPOINT ["/etcd"]

FROM ${BASE} AS kv-raft
COPY libs/ node-binary/ component/ /
COPY programs/ /usr/lib/corral/
COPY entries/etcd /
EXPOSE 2379 2380
HEALTHCHECK --interval=60s --timeout=10s CMD ["/usr/bin/node", "/usr/lib/corral/health.mjs", "etcd2"]
ENTRYPOINT ["/etcd"]

FROM ${BASE} AS proxy
COPY libs/ node-binary/ component/ /
COPY programs/ /usr/lib/corral/
COPY entries/etcd-proxy /
ENV ETCD_LISTEN_CLIENT_URLS=http://0.0.0.0:2379 ETCD_DATA_DIR=/var/lib/etcd-proxy
EXPOSE 2379
HEALTHCHECK --interval=60s --timeout=10s CMD ["/usr/bin/node", "/usr/lib/corral/health.mjs", "etcd-proxy"]
ENTRYPOINT ["/etcd-proxy"]

FROM ${BASE} AS discovery-service
COPY libs/ node-binary/ component/ /
COPY programs/ /usr/lib/corral/
COPY entries/discovery-service /
ENV DISC_DATA_DIR=/var/lib/discovery
VOLUME /var/lib/discovery
EXPOSE 8087
HEALTHCHECK --interval=60s --timeout=10s CMD ["/usr/bin/node", "/usr/lib/corral/health.mjs", "discovery-service"]
ENTRYPOINT ["/discovery-service"]

FROM ${BASE} AS coreos-cloudinit
COPY libs/ node-binary/ component/ /
COPY programs/ /usr/lib/corral/
COPY entries/coreos-cloudinit entries/cloud-config-validator /
EXPOSE 8088
ENTRYPOINT ["/coreos-cloudinit"]

FROM ${BASE} AS cloudinit
COPY libs/ node-binary/ /
COPY programs/ /usr/lib/corral/
COPY entries/coreos-cloudinit /
ENTRYPOINT ["/coreos-cloudinit"]

FROM ${ROOT} AS cli
COPY node-binary/ /
COPY installation/ /opt/corral/
ENV PATH=/opt/corral/node_modules/.bin:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
ENTRYPOINT ["corral"]

FROM ${BASE} AS cluster
COPY libs/ node-binary/ cluster/ /
COPY installation/ /opt/corral/
COPY entries/corral-cluster /
# The shims come last on PATH, so they are used only if the image lacks the real program.
ENV PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:/usr/lib/corral/stand-ins
EXPOSE 2379 22379 32379 8080
HEALTHCHECK --interval=2s --timeout=10s --start-period=300s CMD ["/usr/bin/node", "/usr/lib/corral/cluster-health.mjs"]
ENTRYPOINT ["/corral-cluster"]

FROM ${ROOT} AS node
COPY node/ units/ /
COPY setup-node program-names /tmp/
RUN /tmp/setup-node && rm /tmp/setup-node /tmp/program-names
COPY node-binary/ /
COPY programs/ /usr/lib/corral/
ENV container=docker
# This label tells Corral that the container prints a boot report when it has booted.
LABEL io.corral.tells-boot=yes
# This one tells it that `launch` and `node-init` support disk, power and clock faults.
LABEL io.corral.machine-faults=yes
# And this one, that it mounts the disks from `--disk`.
LABEL io.corral.disks=yes
STOPSIGNAL SIGRTMIN+3
ENTRYPOINT ["/usr/lib/corral/node-init"]
