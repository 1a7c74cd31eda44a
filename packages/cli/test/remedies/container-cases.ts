// Test cases for the remedies that errors and hints suggest for container nodes.
import { defineCases } from './remedy-case.js';

const workerConfig = [
  '#cloud-config',
  'coreos:',
  '  etcd2:',
  '    proxy: on',
  '    listen-client-urls: http://0.0.0.0:2379',
  '',
].join('\\n');
const movedSshUnit = [
  '  units:',
  '    - name: sshd.socket',
  '      content: |',
  '        [Socket]',
  '        ListenStream=2222',
  '',
].join('\\n');
const writeWorkerConfig = (text: string): string => `printf '${text}' > $CORRAL_HOME/worker.yaml`;

export const bootCommand =
  `${writeWorkerConfig(workerConfig)} && ` +
  'corral up box --runtime docker --central 1 --workers 1 --cloud-config worker=$CORRAL_HOME/worker.yaml';

/**
 * The cases share the cluster `box`, which has one central node and one worker. Each case must
 * leave it that way.
 */
export function containerCases() {
  const waitReady = 'corral wait --for ready --timeout 30s -n box';
  const slow = 'corral fault slow n1:w1 --delay 5ms -n box';
  const heal = 'corral fault heal --all -n box';
  const removeContainer = (node: string): string =>
    `docker rm -fv $(${containerIdCommand(node)}) && docker volume rm $(docker volume ls -q --filter label=io.corral.home=$CORRAL_HOME --filter label=io.corral.cluster=box --filter label=io.corral.node=${node})`;
  return defineCases([
    { remedy: 'corral logs *', trigger: 'corral node inspect n1 -n box', expectedOutput: /./ },
    {
      remedy: 'corral image ls',
      trigger: 'corral image rm none',
      otherTriggers: [
        { trigger: 'corral upgrade --to none -n box' },
        { trigger: 'corral image rm' },
      ],
      expectedOutput: /^node /m,
    },
    ...(['unset DOCKER_HOST', 'export DOCKER_HOST=unix:///var/run/docker.sock'] as const).map(
      (remedy) => ({
        remedy,
        shellSetup: 'export DOCKER_HOST=ssh://elsewhere',
        trigger: 'corral image ls',
      }),
    ),
    {
      remedy: 'corral fault slow *:* --rate 64kbit%',
      setup: ['corral exec w1 -n box -- mv /usr/bin/perl /usr/bin/perl.off'],
      trigger: slow,
      expectedOutput: /slowed: 64kbit/,
      casesSharingSetup: [
        {
          remedy: 'corral up OTHER-NAME --runtime process',
          trigger: slow,
          placeholders: { 'OTHER-NAME': 'plain' },
          verify: 'corral fault slow n1:w1 --delay 5ms -n plain',
        },
      ],
      cleanup: [
        'corral exec w1 -n box -- mv /usr/bin/perl.off /usr/bin/perl',
        heal,
        'corral down plain',
      ],
    },
    {
      remedy: 'corral fault partition * / * --for 2s%',
      trigger: 'corral fault reset n1:w1 -n box',
      skipReason: 'this kernel can reset connections',
      expectedOutput: /n1 -x- w1/,
      cleanup: [waitReady],
    },
    {
      remedy: 'ss -ltn*',
      setup: [
        `port=$(${publishedPortCommand('w1')}); corral node stop w1 -n box; ${holdPortScript}`,
      ],
      trigger: 'corral node start w1 -n box',
      expectedOutput: /node/,
      cleanup: ['kill $(cat $CORRAL_HOME/listener.pid)', 'corral node start w1 -n box'],
    },
    {
      remedy: 'corral node add*',
      isNightly: true,
      setup: [removeContainer('w1')],
      trigger: 'corral node start w1 -n box',
      verify: waitReady,
    },
    {
      remedy: 'corral up *',
      isNightly: true,
      printedAs: 'corral up * --recreate',
      setup: [removeContainer('n1')],
      trigger: 'corral node start n1 -n box',
      verify: waitReady,
    },
    {
      remedy: 'corral down *',
      setup: [createOrphans],
      trigger: 'corral status torn',
      verify:
        'corral down torn --if-exists && test -z "$(docker ps -aq --filter label=io.corral.cluster=torn)"',
    },
    {
      remedy: 'docker logs *',
      setup: [
        'corral stop box',
        `mkdir -p ${discoveryDevDir} && echo 'throw new Error("broken")' > ${discoveryDevDir}/discovery-service.mjs`,
      ],
      trigger: 'corral start box',
      expectedOutput: /broken/,
      cleanup: [`rm ${discoveryDevDir}/discovery-service.mjs`, 'corral start box'],
    },
    {
      remedy: 'docker logs *',
      isNightly: true,
      setup: [`printf '${poweroffConfig}' > $CORRAL_HOME/off.yaml`],
      trigger:
        'corral up off --runtime docker --central 1 --workers 0 --cloud-config central=$CORRAL_HOME/off.yaml',
      expectedOutput: /./,
      cleanup: ['corral down off'],
    },
    {
      remedy: 'corral shell *',
      isNightly: true,
      setup: [writeWorkerConfig(workerConfig + movedSshUnit), 'corral node restart w1 -n box'],
      trigger: 'corral ssh w1 -n box true',
      expectedOutput: /^$/,
      cleanup: [writeWorkerConfig(workerConfig), 'corral node restart w1 -n box'],
    },
    // This case needs no cleanup, because the next one replaces the cluster and its cloud-config.
    {
      remedy: 'corral up *',
      isNightly: true,
      printedAs: 'corral up * --recreate',
      setup: [writeWorkerConfig(workerConfig.replace('2379', '4001'))],
      trigger: 'corral up box --runtime docker',
      verify: 'corral exec w1 -n box -- curl -s localhost:4001/version',
    },
    {
      remedy: 'corral gc',
      isNightly: true,
      setup: [
        'corral stop box',
        'docker rm -fv $(docker ps -aq --filter label=io.corral.home=$CORRAL_HOME)',
        'rm -r $CORRAL_HOME/clusters/box',
      ],
      trigger: bootCommand,
    },
  ]);
}

const holdPortScript = [
  'node -e \'require("net").createServer().listen(process.argv[1], "127.0.0.1", () => console.log(process.pid))\'',
  '$port > $CORRAL_HOME/listener.pid 2>&1 & until [ -s $CORRAL_HOME/listener.pid ]; do sleep 0.05; done',
].join(' ');

const discoveryDevDir = '$CORRAL_HOME/clusters/box/discovery/dev';

const poweroffConfig = [
  '#cloud-config',
  'coreos:',
  '  etcd2:',
  '    listen-client-urls: http://0.0.0.0:2379',
  '  units:',
  '    - name: off.service',
  '      command: start',
  '      content: |',
  '        [Service]',
  '        Type=oneshot',
  '        ExecStart=/bin/sh -c "systemctl poweroff --no-block; sleep 99"',
  '',
].join('\\n');

/** Creates a network and a container that are labeled with a cluster name, but have no stored plan. */
const createOrphans = [
  'labels="--label io.corral.cluster=torn --label io.corral.home=$CORRAL_HOME"',
  'docker network create $labels torn-$$',
  "image=$(corral image build node --no-latest --quiet | cut -d' ' -f1)",
  'docker create $labels --label io.corral.node=n1 --network torn-$$ $image',
].join(' && ');

function containerIdCommand(node: string): string {
  return `corral node inspect ${node} -n box -o json | grep -o '"container":"[^"]*"' | cut -d'"' -f4`;
}

function publishedPortCommand(node: string): string {
  return `corral node inspect ${node} -n box -o json | grep -o 'http://127.0.0.1:[0-9]*' | cut -d: -f3`;
}
