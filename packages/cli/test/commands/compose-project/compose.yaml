# Runs under both Compose and Corral in compose.gate.test.ts. The services' names all have another meaning in Corral.
x-service: &service
  image: $IMAGE
  command: [perl, -e, '$$SIG{USR1} = sub { print "got USR1\n"; exit }; sleep']
  stop_signal: SIGUSR1

services:
  etcd:
    <<: *service
    # The second check succeeds, so that the service runs for a while before it is healthy.
    healthcheck:
      test: '[ -e /tmp/checked ] && echo >/tmp/healthy || ! echo >/tmp/checked'
      interval: 1s
    volumes: [data:/var/db]
  n1:
    image: $IMAGE
    command: [sh, -c, 'echo the job runs; echo from the job >>/var/db/job; perl -e "sleep 1"']
    volumes: [uploads:/var/db]
    depends_on: { etcd: { condition: service_healthy } }
  leader:
    <<: *service
    # It stops slowly, so that its dependencies would stop first if nothing ordered them.
    entrypoint: [perl, -e, '$$SIG{USR1} = sub { sleep 2; exit }; sleep', --]
    command: ["a b\n'c' \"d\" $$HOME %H \\n", '', $$private_ipv4]
    environment:
      TRICKY: "a b\n'c' \"d\" $$HOME $$$$ %H \\n $$private_ipv4 é"
      PASSWORD: $PASSWORD
      EMPTY: ''
      FROM_IMAGE:
    depends_on: { n1: { condition: service_completed_successfully } }
    user: db
    group_add: [72]
    working_dir: /work dir
    hostname: host.example
    container_name: $COMPOSE_PROJECT_NAME-named
    networks: { default: { aliases: [alias] } }
    extra_hosts: ['extra:192.0.2.1']
    cap_add: [IPC_LOCK]
    cap_drop: [CHOWN]
    mem_limit: 64m
    cpus: 0.5
    shm_size: 8m
    ulimits: { nofile: { soft: 500, hard: 600 }, core: 0 }
    sysctls: { net.core.somaxconn: 77, kernel.msgmax: 4444 }
    tmpfs: /scratch:size=1m
    volumes: [./conf:/conf:ro, ./seed:/seed, ./seed/file:/seed-file:ro, same-uploads:/uploads]
    configs: [inline]
    secrets: [file, { source: variable, target: renamed, mode: 0o404 }]
  worker:
    <<: *service
    restart: always
    deploy: { replicas: 2 }

volumes:
  data:
  uploads: { name: $COMPOSE_PROJECT_NAME-uploads }
  same-uploads: { name: $COMPOSE_PROJECT_NAME-uploads }
configs:
  inline: { content: "it's $$5\n\n" }
secrets:
  file: { file: conf/app.conf }
  variable: { environment: PASSWORD }
