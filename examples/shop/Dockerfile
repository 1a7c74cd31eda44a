# The shop's images, from Debian's packages. They need no registry, because Debian is bootstrapped
# inside the image from `corral image build node`.
ARG NODE_IMAGE=corral/node
FROM $NODE_IMAGE AS bootstrap
RUN apt-get update && apt-get install -y --no-install-recommends mmdebstrap
RUN mmdebstrap --variant=essential --skip=chroot/mount --dpkgopt=force-unsafe-io \
  --include=nginx,postgresql,redis-server,python3-psycopg2,python3-redis trixie /rootfs \
  && cd /rootfs && rm -rf usr/lib/*/libLLVM* usr/lib/*/libz3* usr/lib/postgresql/*/lib/bitcode \
  usr/lib/postgresql/*/lib/llvmjit* usr/share/doc usr/share/man usr/share/locale

FROM scratch AS debian
COPY --from=bootstrap /rootfs /

FROM debian AS web
CMD ["nginx", "-g", "daemon off;"]

FROM debian AS queue
ENTRYPOINT ["redis-server", "--protected-mode", "no", "--dir", "/data"]

FROM debian AS db
RUN echo 'host all all all trust' >>/etc/postgresql/17/main/pg_hba.conf \
  && mkdir /run/postgresql && chown -R postgres: /etc/postgresql /var/lib/postgresql /run/postgresql
USER postgres
CMD ["/usr/lib/postgresql/17/bin/postgres", "-D", "/etc/postgresql/17/main", "-h", "*", "--ssl=off"]

FROM debian AS app
COPY api.py worker.py /app/
WORKDIR /app
ENV PYTHONUNBUFFERED=1
