// One round of commands-main.ts: takes a cluster or a Compose project through its commands, from `up` to `down`.
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { rpcs } from '@corral/v3-protocol';
import { GrpcClient } from '../clients/grpc-client.js';
import { buildPutTransaction } from '../clients/objects.js';
import { CliCluster } from '../harness/cli-cluster.js';

type Work = () => Promise<unknown>;
export type Measure = (row: string, work: Work, side?: 'corral' | 'peer') => Promise<void>;
type Round = { readonly cluster: CliCluster; readonly measure: Measure };

const largeBytes = 100_000_000;
const logLineBytes = 500;
const keys = { prefix: '/bench', count: 100_000, valueBytes: 100 };
/** The default of `--max-txn-ops`. */
const keysPerTransaction = 128;
/** On `PATH`, Corral's own etcdctl may come first. */
const realEtcdctl = '/usr/bin/etcdctl';
const natsDir = join(import.meta.dirname, '../../../examples/nats');
const preparedTrees = new Set<string>();

export async function timeCluster(
  tree: string,
  runtime: string,
  size: number,
  measure: Measure,
): Promise<void> {
  using cluster = new CliCluster(tree);
  const round = { cluster, measure };
  const spec = { runtime, workers: size - 3 };
  if (runtime === 'docker') await cluster.corral('image', 'build', 'node');
  await measure('`up`', () => cluster.up('--runtime', runtime, '--workers', `${spec.workers}`));
  for (const command of [
    'version',
    'ls',
    'status',
    'node inspect n1',
    'env',
    'wait converged',
    'logs',
  ])
    await compare(round, command);
  await timeNodeAccess(round);
  await timeLargeLogs(round);
  await timeKeys(round);
  await timeDashboard(round);
  for (const command of [
    'export compose',
    'reset --yes',
    'fault isolate n1',
    'fault heal --all',
    'fault kill w1',
    'node start w1',
    'node add',
    'node rm w1 --yes',
    'stop',
    'start',
    'down',
  ])
    await compare(round, command);
  const script = `const { Cluster } = await import(${JSON.stringify(join(tree, 'dist/index.js'))});
    const { CORRAL_HOME: home, CORRAL_NAME: name } = process.env;
    await Cluster.up({ home, spec: { name, ...${JSON.stringify(spec)} } });
    process.exit();`;
  await measure('`Cluster.up()`', () => cluster.run(process.execPath, '--eval', script));
}

/** The project is the NATS example if it has that size, and else consists of as many single servers. */
export async function timeComposeProject(
  tree: string,
  size: number,
  measure: Measure,
): Promise<void> {
  using cluster = new CliCluster(tree);
  const example = join(natsDir, 'compose.yaml');
  const file = size === 3 ? example : join(cluster.home, 'compose.json');
  const service = { image: 'corral-example/nats:2', ports: ['127.0.0.1::4222'] };
  const services = Array.from({ length: size }, (_, i) => [`nats-${i + 1}`, service] as const);
  if (file !== example)
    writeFileSync(file, JSON.stringify({ services: Object.fromEntries(services) }));
  if (!preparedTrees.has(tree)) {
    // This boot builds the images and stores their layers.
    await cluster.up('--compose', example);
    await cluster.corral('down');
    preparedTrees.add(tree);
  }
  const commands = [
    ['up', 'up --wait'],
    ['status', 'ps'],
    ['logs', 'logs'],
    ['stop', 'stop'],
    ['start', 'up --wait'],
    ['down', 'down --volumes'],
  ] as const;
  for (const [command] of commands) {
    const flags = command === 'up' ? ['--compose', file] : [];
    await measure(`\`${command}\``, () => cluster.corral(command, ...flags));
  }
  const compose = (args: string) =>
    cluster.run('docker', 'compose', '-f', file, ...args.split(' '));
  try {
    for (const [command, peer] of commands)
      await measure(`\`${command}\``, () => compose(peer), 'peer');
  } finally {
    await compose('down --volumes');
  }
}

async function timeNodeAccess(round: Round): Promise<void> {
  const { nodes } = await round.cluster.status();
  const container = nodes.find(({ name }) => name === 'w1')?.container ?? undefined;
  const docker = (args: string) => container && `docker ${args.replace('w1', container)}`;
  writeFileSync(join(round.cluster.home, 'large'), randomBytes(largeBytes));
  await compare(round, 'exec w1 true', { peer: docker('exec w1 true') });
  for (const [command, input] of [
    ['cp w1:/etc/hostname .', undefined],
    ['cp large w1:/opt', '100 MB'],
    ['cp w1:/opt/large .', '100 MB'],
  ] as const)
    await compare(round, command, { input, peer: docker(command) });
}

async function timeLargeLogs(round: Round): Promise<void> {
  const { cluster } = round;
  const { nodes } = await cluster.status();
  const lineCount = Math.round(largeBytes / logLineBytes / nodes.length);
  const unit = `[Service]\nType=oneshot\nLogRateLimitIntervalSec=0\nExecStart=/usr/bin/seq -f %%0${logLineBytes - 1}g ${lineCount}`;
  const script = 'echo "$0" >/etc/systemd/system/noise.service && systemctl start noise';
  for (const { name } of nodes) await cluster.corral('exec', name, '--', 'sh', '-c', script, unit);
  for (const flags of [
    '--unit noise',
    '--unit noise --tail 10',
    '--unit noise --grep 777',
    '--export logs',
  ])
    await compare(round, `logs ${flags}`, { input: '100 MB' });
  const containers = nodes.flatMap(({ container }) => container ?? []);
  const read = (container: string) =>
    cluster.run('docker', 'exec', container, 'journalctl', '-u', 'noise');
  if (containers.length > 0)
    await round.measure(
      '`logs --unit noise`, 100 MB',
      () => Promise.all(containers.map(read)),
      'peer',
    );
}

async function timeKeys(round: Round): Promise<void> {
  const { nodes } = await round.cluster.status();
  const [url = ''] = nodes[0]?.doorUrls ?? [];
  const compareEtcdctl = (args: string, input?: string) =>
    compare(round, `etcdctl ${args}`, { input, peer: `${realEtcdctl} --endpoints ${url} ${args}` });
  await compareEtcdctl('put a b');
  using client = new GrpcClient(url);
  for (let start = 0; start < keys.count; start += keysPerTransaction) {
    const end = Math.min(start + keysPerTransaction, keys.count);
    await client.call(rpcs.txn, buildPutTransaction(keys, start, end));
  }
  const input = '100,000 keys';
  await compareEtcdctl(`get --prefix ${keys.prefix}`, input);
  await compareEtcdctl('snapshot save snapshot', input);
  await compare(round, 'export --data data', { input });
}

/** Sends the first request of each view. */
async function timeDashboard({ cluster, measure }: Round): Promise<void> {
  const url = (await cluster.corral('open', '--quiet')).trim();
  const allKeys = { key: 'AA==', range_end: 'AA==', keys_only: true, limit: 1_000 };
  const views = [
    ['first visit', ''],
    ['status', 'api/v1/status'],
    ['keys, 100,000', 'api/v1/v3/kv/range', JSON.stringify(allKeys)],
    ['logs, 100 MB', 'api/v1/logs?unit=noise&tail=3000'],
    ['Raft', 'raft'],
    ['units', 'api/v1/fleet'],
    ['locks', 'api/v1/locks'],
    ['discovery', 'api/v1/discovery'],
  ] as const;
  const headers = { 'content-type': 'application/json' };
  for (const [view, path, body] of views) {
    await measure(`Dashboard: ${view}`, async () => {
      const response = await fetch(
        url + path,
        body === undefined ? {} : { method: 'POST', headers, body },
      );
      const text = await response.text();
      if (!response.ok) throw new Error(`/${path} responded with ${response.status}: ${text}`);
    });
  }
}

/** Times a command of Corral and then its peer. Both are split at spaces. */
async function compare(
  { cluster, measure }: Round,
  command: string,
  { input, peer }: { readonly input?: string | undefined; readonly peer?: string | undefined } = {},
): Promise<void> {
  const row = `\`${command}\`${input === undefined ? '' : `, ${input}`}`;
  await measure(row, () => cluster.corral(...command.split(' ')));
  const [program, ...args] = peer?.split(' ') ?? [];
  if (program !== undefined) await measure(row, () => cluster.run(program, ...args), 'peer');
}
