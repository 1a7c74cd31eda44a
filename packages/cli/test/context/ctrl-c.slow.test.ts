// Checks that one Ctrl-C ends each of Corral's programs while it waits for input that never comes.
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, constants, openSync, readFileSync, writeFileSync, writeSync } from 'node:fs';
import { createServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { systemErrorCode } from '@corral/kit';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { createTempHome, runInProcess, subprocessEnv } from '../run-cli.js';

const root = join(import.meta.dirname, '../../../..');
const { bin } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as {
  readonly bin: Readonly<Record<string, string>>;
};
const home = createTempHome(afterAll);

const tlsFlags = '--cert-file PIPE --key-file PIPE';
const memberFlags = '--listen-client-urls https://127.0.0.1:1 --advertise-client-urls https://a:1';
/**
 * PIPE is a named pipe whose writer stays silent, and `< PIPE` makes it the standard input. SERVER
 * accepts connections and never responds.
 */
const commandLines = [
  'corral cloud-config validate PIPE',
  'corral cloud-config validate PIPE PIPE',
  'corral cloud-config validate - < PIPE',
  'corral cloud-config validate /dev/stdin < PIPE',
  'corral cloud-config plan PIPE',
  'corral cloud-config render PIPE',
  'corral cloud-config diff PIPE PIPE',
  'corral up other --central 1 --workers 0 --cloud-config central=PIPE',
  'corral run --tls-cert PIPE --tls-key PIPE -- true',
  'corral try --tls-cert PIPE --tls-key PIPE -- true',
  'corral check run --endpoints SERVER --cacert PIPE',
  'corral image load PIPE',
  'corral cp - n1:/tmp < PIPE',
  'corral exec n1 -- cat < PIPE',
  'corral etcdctl put a < PIPE',
  'corral fleetctl submit PIPE',
  'coreos-cloudinit -validate -from-file PIPE',
  `discovery-service --addr 127.0.0.1:1 ${tlsFlags}`,
  'etcd --config-file PIPE',
  `etcd ${memberFlags} ${tlsFlags}`,
  `etcd2 ${memberFlags} ${tlsFlags}`,
  'etcdctl --endpoints SERVER put a < PIPE',
  'etcdctl --endpoints SERVER txn < PIPE',
  'etcdctl --endpoints SERVER --no-sync set a < PIPE',
  'etcdctl --endpoints SERVER --user a put a b < PIPE',
  'etcdctl --endpoints SERVER --cacert PIPE put a b',
  'etcdctl --endpoints SERVER --ca-file PIPE ls',
  'etcdctl --endpoints SERVER import --snap PIPE',
  'etcdctl --endpoints SERVER --command-timeout 1h put a b',
  'etcdctl --endpoints SERVER --timeout 1h --total-timeout 1h ls',
  'flanneld --etcd-endpoints SERVER --iface lo --etcd-cafile PIPE',
  'fleetctl --endpoint https://127.0.0.1:1 --ca-file PIPE list-units',
  'fleetctl --endpoint SERVER --request-timeout 3600 list-units',
  'fleetd --config PIPE',
  'locksmithctl --endpoint SERVER --etcd-cafile PIPE status',
  'locksmithctl --endpoint SERVER status',
  'mk-docker-opts -f PIPE -d options',
];
/** These commands need a file that they can seek in. */
const rejectedCommandLines = [
  'corral up other --from PIPE',
  'etcdctl snapshot status PIPE',
  'etcdctl snapshot restore PIPE',
  'etcdutl snapshot status PIPE',
  'etcdutl snapshot restore PIPE',
];
/**
 * update_engine_client waits for no input. locksmithd would write to the host's /run, and reads its
 * files with the same code as locksmithctl.
 */
const untestedPrograms = ['locksmithd', 'update_engine_client'];

const fleetConfig = `#cloud-config
hostname: n1
coreos:
  etcd2:
    listen-client-urls: http://0.0.0.0:2379
    advertise-client-urls: http://$private_ipv4:2379
  units:
    - { name: etcd2.service, command: start }
    - { name: fleet.service, command: start }
`;

beforeAll(async () => {
  writeFileSync(join(home, 'fleet.yaml'), fleetConfig);
  const nodeArgs = ['--central', '1', '--workers', '0', '--enable-v3'];
  const configArgs = ['--cloud-config', `central=${join(home, 'fleet.yaml')}`];
  const { code, stderr } = await runInProcess(['up', ...nodeArgs, ...configArgs], { home });
  expect(code, stderr).toBe(0);
});
// A cleanup that `beforeAll` returns would run after the removal of `home`.
afterAll(() => runInProcess(['down', '--all'], { home }));

it('lists every program of the package', () => {
  const programs = [...commandLines, ...rejectedCommandLines].map((line) => line.split(' ')[0]);

  expect(new Set([...programs, ...untestedPrograms])).toEqual(new Set(Object.keys(bin)));
});

it.each(commandLines)('Ctrl-C ends %s', async (line) => {
  const command = await startCommand(line);
  await expect.poll(() => command.isWaiting() || command.describe()).toBe(true);

  process.kill(-command.pid, 'SIGINT');

  await expect.poll(() => command.hasEnded() || command.describe()).toBe(true);
  expect(command.output()).not.toMatch(/^ +at /m);
});

it.each(rejectedCommandLines)('%s fails without waiting', async (line) => {
  const command = await startCommand(line);

  await expect.poll(command.hasEnded).toBe(true);
  expect(command.output()).toMatch(/not a regular file|snapshot missing hash/);
});

async function startCommand(line: string) {
  const cwd = createTempHome(onTestFinished);
  const pipe = join(cwd, 'a.service');
  execFileSync('mkfifo', [pipe]);
  const server = await startSilentServer();
  const [words = '', stdinFile] = line.split(' < ');
  const [program = '', ...args] = words
    .split(' ')
    .map((word) => word.replace('PIPE', pipe).replace('SERVER', server.url));
  const stdin = stdinFile === undefined ? 'ignore' : openSync(pipe, 'r+');
  const dockerHost = line.includes(' image ')
    ? server.url.replace('http', 'tcp')
    : `unix://${cwd}/none`;
  const child = spawn(join(root, bin[program] ?? ''), args, {
    cwd,
    env: { ...subprocessEnv(home), DOCKER_HOST: dockerHost },
    // Ctrl-C goes to the whole process group.
    detached: true,
    stdio: [stdin, 'pipe', 'pipe'],
  });
  if (stdin !== 'ignore') closeSync(stdin);
  await once(child, 'spawn');
  const pid = child.pid ?? expect.unreachable();
  let output = '';
  for (const stream of [child.stdout, child.stderr])
    stream?.on('data', (data: Buffer) => (output += data.toString()));
  let hasEnded = false;
  child.once('close', () => (hasEnded = true));
  onTestFinished(() => {
    if (!hasEnded) process.kill(-pid, 'SIGKILL');
  });
  const writer = new PipeWriter(pipe);
  onTestFinished(() => writer.close());
  return {
    pid,
    output: () => output,
    describe: () => `${hasEnded ? 'ended' : 'running'}: ${output}`,
    hasEnded: () => hasEnded,
    isWaiting(): boolean {
      if (!line.includes('PIPE')) return server.hasClient();
      // The command holds its standard input from the start, so only a read shows that it waits.
      return stdinFile === undefined ? writer.connect() : writer.connect() && writer.isBeingRead();
    },
  };
}

async function startSilentServer() {
  let hasClient = false;
  const server = createServer((socket) => {
    hasClient = true;
    socket.on('error', () => undefined).resume();
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  const { port } = server.address() as AddressInfo;
  return { url: `http://127.0.0.1:${port}`, hasClient: () => hasClient };
}

class PipeWriter {
  readonly #path: string;
  #fd: number | undefined;
  #writtenBytes = 0;

  constructor(path: string) {
    this.#path = path;
  }

  /** Returns false while no reader has opened the pipe. */
  connect(): boolean {
    this.#fd ??= unless('ENXIO', () =>
      openSync(this.#path, constants.O_WRONLY | constants.O_NONBLOCK),
    );
    return this.#fd !== undefined;
  }

  /** Writes until the total exceeds the 64 KiB that a pipe holds. */
  isBeingRead(): boolean {
    const data = Buffer.alloc(2 ** 16);
    // Zeros alone would end a tar archive, and with it the command that reads it.
    if (this.#writtenBytes === 0) writeLargeTarHeader(data);
    this.#writtenBytes += unless('EAGAIN', () => writeSync(this.#fd ?? -1, data)) ?? 0;
    return this.#writtenBytes > 2 ** 16;
  }

  close(): void {
    if (this.#fd !== undefined) closeSync(this.#fd);
  }
}

/** Begins a tar archive with a file of 16 MiB. */
function writeLargeTarHeader(block: Buffer): void {
  block.write('ctrl-c-test', 0);
  block.write('0000644', 100);
  block.write('00100000000', 124);
  block.write('        0', 148);
  const checksum = block.subarray(0, 512).reduce((sum, byte) => sum + byte, 0);
  block.write(`${checksum.toString(8).padStart(6, '0')}\0`, 148);
}

function unless<T>(code: string, operation: () => T): T | undefined {
  try {
    return operation();
  } catch (error) {
    if (systemErrorCode(error) === code) return undefined;
    throw error;
  }
}
