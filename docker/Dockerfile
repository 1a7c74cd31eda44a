# The images of Corral, a target each. The build context is put together by `corral image build`:
# this folder, and beside it
#   programs/NAME.mjs   the programs of this target alone, and beside it what V8 makes of some
#   program-names       those that a node has as commands
#   entries/NAME        what starts one of them, or a cluster, where there is no shell
#   node-binary/        usr/bin/node
#   libs/               the libraries it needs, and the few files of any system: for BASE=scratch
#   units/              the unit files and files that every node ships
#   installation/       this clone as it runs: compiled packages and their libraries
# BASE is an image with Node, or nothing; ROOT a Debian: minimal for cli, with packages.txt for node.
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
# Last comes what takes the place of programs that the image may lack.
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
# A container of it says on its output when it has booted.
LABEL io.corral.tells-boot=yes
STOPSIGNAL SIGRTMIN+3
ENTRYPOINT ["/usr/lib/corral/node-init"]
