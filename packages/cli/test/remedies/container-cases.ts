// Test cases for the remedies that errors and hints suggest for container nodes.
import { listCases } from './known.js';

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

export const boot =
  `${writeWorkerConfig(workerConfig)} && ` +
  'corral up box --runtime docker --central 1 --workers 1 --cloud-config worker=$CORRAL_HOME/worker.yaml';

/** The cluster `box` has one central node and one worker. Each case restores that state. */
export function containerCases() {
  const waitReady = 'corral wait --for ready --timeout 30s -n box';
  const slow = 'corral fault slow n1:w1 --delay 5ms -n box';
  const heal = 'corral fault heal --all -n box';
  const removeContainer = (node: string): string => `docker rm -fv $(${containerIdCommand(node)})`;
  return listCases([
    { advice: 'corral logs *', raise: 'corral node inspect n1 -n box', shows: /./ },
    { advice: 'corral image ls', raise: 'corral image rm none', shows: /^node /m },
    { advice: 'corral image ls', raise: 'corral upgrade --to none -n box', shows: /^node /m },
    { advice: 'corral image ls', raise: 'corral image rm', shows: /^node /m },
    ...(['unset DOCKER_HOST', 'export DOCKER_HOST=unix:///var/run/docker.sock'] as const).map(
      (remedy) => ({
        advice: remedy,
        shell: 'export DOCKER_HOST=ssh://elsewhere',
        raise: 'corral image ls',
      }),
    ),
    {
      advice: 'corral fault slow *:* --rate 64kbit%',
      raise: slow,
      unless: 'this kernel has netem',
      shows: /slowed: 64kbit/,
      after: [heal],
    },
    {
      advice: 'corral up OTHER-NAME --runtime process',
      raise: slow,
      unless: 'this kernel has netem',
      fill: { 'OTHER-NAME': 'plain' },
      then: 'corral fault slow n1:w1 --delay 5ms -n plain',
      after: ['corral down plain'],
    },
    {
      advice: 'corral fault partition * / * --for 2s%',
      raise: 'corral fault reset n1:w1 -n box',
      unless: 'this kernel can reset connections',
      shows: /n1 -x- w1/,
      after: [waitReady],
    },
    {
      advice: 'ss -ltn*',
      state: [
        `port=$(${publishedPortCommand('w1')}); corral node stop w1 -n box; ${holdPortScript}`,
      ],
      raise: 'corral node start w1 -n box',
      shows: /node/,
      after: ['kill $(cat $CORRAL_HOME/holder)', 'corral node start w1 -n box'],
    },
    {
      advice: 'corral node add*',
      state: [removeContainer('w1')],
      raise: 'corral node start w1 -n box',
      then: waitReady,
    },
    {
      advice: 'corral up *',
      line: 'corral up * --recreate',
      state: [removeContainer('n1')],
      raise: 'corral node start n1 -n box',
      then: waitReady,
    },
    {
      advice: 'corral down *',
      state: [createOrphans],
      raise: 'corral status torn',
      then: 'corral down torn --if-exists && test -z "$(docker ps -aq --filter label=io.corral.cluster=torn)"',
    },
    {
      advice: 'docker logs *',
      state: [
        'corral stop box',
        `mkdir -p ${discoveryDevDir} && echo 'throw new Error("broken")' > ${discoveryDevDir}/discovery-service.mjs`,
      ],
      raise: 'corral start box',
      shows: /broken/,
      after: [`rm ${discoveryDevDir}/discovery-service.mjs`, 'corral start box'],
    },
    {
      advice: 'docker logs *',
      state: [`printf '${poweroffConfig}' > $CORRAL_HOME/off.yaml`],
      raise:
        'corral up off --runtime docker --central 1 --workers 0 --cloud-config central=$CORRAL_HOME/off.yaml',
      shows: /./,
      after: ['corral down off'],
    },
    {
      advice: 'corral up *',
      line: 'corral up * --recreate',
      state: [writeWorkerConfig(workerConfig.replace('2379', '4001'))],
      raise: 'corral up box --runtime docker',
      then: 'corral exec w1 -n box -- curl -s localhost:4001/version',
      after: [
        writeWorkerConfig(workerConfig),
        'corral up box --recreate --runtime docker --central 1 --workers 1 --cloud-config worker=$CORRAL_HOME/worker.yaml',
      ],
    },
    {
      advice: 'corral shell *',
      state: [writeWorkerConfig(workerConfig + movedSshUnit), 'corral node restart w1 -n box'],
      raise: 'corral ssh w1 -n box true',
      shows: /^$/,
      after: [writeWorkerConfig(workerConfig), 'corral node restart w1 -n box'],
    },
    {
      advice: 'corral gc',
      state: [
        'corral stop box',
        'docker rm -fv $(docker ps -aq --filter label=io.corral.home=$CORRAL_HOME)',
        'rm -r $CORRAL_HOME/clusters/box',
      ],
      raise: boot,
    },
  ]);
}

const holdPortScript = [
  'node -e \'require("net").createServer().listen(process.argv[1], "127.0.0.1", () => console.log(process.pid))\'',
  '$port > $CORRAL_HOME/holder 2>&1 & until [ -s $CORRAL_HOME/holder ]; do sleep 0.05; done',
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

/** Creates a network and a container whose labels name a cluster, but contain no plan. */
const createOrphans = [
  'labels="--label io.corral.cluster=torn --label io.corral.home=$CORRAL_HOME"',
  'docker network create $labels torn-$$',
  'docker create $labels --label io.corral.node=n1 --network torn-$$ corral/node',
].join(' && ');

function containerIdCommand(node: string): string {
  return `corral node inspect ${node} -n box -o json | grep -o '"container":"[^"]*"' | cut -d'"' -f4`;
}

function publishedPortCommand(node: string): string {
  return `corral node inspect ${node} -n box -o json | grep -o 'http://127.0.0.1:[0-9]*' | cut -d: -f3`;
}
