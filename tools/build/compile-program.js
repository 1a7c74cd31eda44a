// Creates the V8 code cache for a bundled program, so that later starts skip compilation. It runs
// the program through a typical workload, and the cache holds only the functions that this run
// compiled.
//
//   node tools/build/compile-program.js NAME BUNDLE_DIR DATA_DIR
//
// DATA_DIR is an empty directory for the program's files. warm-up.js runs this script.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { createServer, request } from 'node:http';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import v8 from 'node:v8';
import { freePorts } from '../../packages/kit/dist/testing/free-port.js';
import { encodeCodeCache, readBundle } from '../../packages/kit/dist/programs/bundled.js';
import { systemClock } from '../../packages/kit/dist/seams/clock.js';
import { poll } from '../../packages/kit/dist/work/retry.js';

/**
 * The warm-up workload of each program. The process exits when the program or the workload
 * finishes. A program that is not listed runs with `--help`, which caches only its startup code.
 *
 * @type {Record<string, () => unknown>}
 */
const workloads = {
  etcd2: () => runMember(sendV2RequestsAndRunProxy),
  etcd: () => runMember(sendV3Requests),
  'coreos-cloudinit': applyConfig,
  'discovery-service': runDiscoveryService,
  etcdctl: runKeyCommands,
  fleetd: runFleetd,
  systemctl: showSystemctlHelp,
  corral: runCommands,
  daemon: runDaemon,
};

/** A typical cloud-config, with one unknown key to exercise the warning code. */
const typicalConfig = `#cloud-config
hostname: a
unknown: true
coreos:
  etcd2:
    name: a
  units:
    - name: a.service
      command: start
      content: |
        [Service]
        ExecStart=/bin/true
write_files:
  - path: "/etc/a"
    permissions: '0644'
    content: text
users:
  - name: a
    groups:
      - sudo
`;

const clusterName = 'k';

const [name = '', bundleDir = '', dataDir = ''] = process.argv.slice(2);
const bundle =
  readBundle(pathToFileURL(`${bundleDir}/`)) ?? assert.fail(`no bundle in ${bundleDir}`);
// Ignore the program's changes to V8 flags, because V8 rejects a cache that was created with other
// flags. A real start loads the cache before the program sets its flags.
v8.setFlagsFromString = () => undefined;
process.on('exit', () => {
  const code = bundle.script.createCachedData();
  writeFileSync(join(bundleDir, 'main.compiled'), encodeCodeCache(bundle.source, code));
});
await (workloads[name] ?? (() => run(['--help'])))();

/** @param {(clientUrl: string, peerUrl: string) => Promise<void>} sendRequests */
async function runMember(sendRequests) {
  const [clientUrl = '', peerUrl = ''] = (await freePorts(2)).map(
    (port) => `http://127.0.0.1:${port}`,
  );
  run([
    '--name=compile',
    `--data-dir=${dataDir}`,
    `--listen-client-urls=${clientUrl}`,
    `--advertise-client-urls=${clientUrl}`,
    `--listen-peer-urls=${peerUrl}`,
    `--initial-advertise-peer-urls=${peerUrl}`,
    `--initial-cluster=compile=${peerUrl}`,
  ]);
  await sendRequests(clientUrl, peerUrl);
  process.exit();
}

/**
 * Most nodes of a large cluster run etcd2 as a proxy.
 *
 * @param {string} clientUrl @param {string} peerUrl
 */
async function sendV2RequestsAndRunProxy(clientUrl, peerUrl) {
  await sendV2Requests(clientUrl);
  const [port] = await freePorts(1);
  const proxyUrl = `http://127.0.0.1:${port}`;
  run([
    '--proxy=on',
    `--data-dir=${join(dataDir, 'worker')}`,
    `--listen-client-urls=${proxyUrl}`,
    `--initial-cluster=compile=${peerUrl}`,
  ]);
  await sendV2Requests(proxyUrl);
}

/** @param {string} clientUrl */
async function sendV2Requests(clientUrl) {
  await retryUntilOk('PUT', `${clientUrl}/v2/keys/a`, 'value=1');
  await retryUntilOk('GET', `${clientUrl}/v2/keys/a`);
}

/** @param {string} clientUrl */
async function sendV3Requests(clientUrl) {
  await retryUntilOk('POST', `${clientUrl}/v3/kv/put`, '{"key":"YQ=="}');
  await retryUntilOk('POST', `${clientUrl}/v3/kv/range`, '{"key":"YQ=="}');
}

async function runDiscoveryService() {
  const [port] = await freePorts(1);
  run(['--addr', `127.0.0.1:${port}`, '--data-dir', dataDir, '--token', 'a=1']);
  const tokenUrl = `http://127.0.0.1:${port}/a`;
  await retryUntilOk('GET', `${tokenUrl}/_config/size`);
  await retryUntilOk('PUT', `${tokenUrl}/1`, 'value=a=http://127.0.0.1:1');
  await retryUntilOk('GET', tokenUrl);
  process.exit();
}

async function applyConfig() {
  const file = join(dataDir, 'user_data');
  writeFileSync(file, typicalConfig);
  const exit = process.exit.bind(process);
  for (const report of ['reference', 'pretty']) {
    await new Promise((resolve) => {
      Object.assign(process, { exit: resolve });
      run([`-from-file=${file}`, `-root=${dataDir}`, `-report=${report}`]);
    });
  }
  exit();
}

/** Runs the most common commands of both APIs against a stub, which sends one response to all of them. */
async function runKeyCommands() {
  const body = JSON.stringify({
    members: [],
    action: 'get',
    node: { key: '/a', value: 'b', modifiedIndex: 1, createdIndex: 1 },
    header: { cluster_id: '1', member_id: '1', revision: '1', raft_term: '1' },
    kvs: [{ key: 'YQ==', value: 'Yg==', create_revision: '1', mod_revision: '1', version: '1' }],
    count: '1',
  });
  const stub = await startStub((_, response) => {
    response.setHeader('Content-Type', 'application/json').end(body);
  });
  process.env['ETCDCTL_ENDPOINTS'] = stub.url;
  for (const line of ['put a b', 'get --prefix a', 'del a', 'set a b', 'get a']) {
    process.exitCode = undefined;
    run(line.split(' '));
    await poll(() => process.exitCode, { clock: systemClock, what: line, timeoutMs: 10_000 });
    assert.equal(process.exitCode, 0, `etcdctl ${line} failed`);
  }
  process.exit();
}

/** Registers with a stub of an empty etcd. */
async function runFleetd() {
  await setMissingControlSocket();
  const stub = await startStub(({ method, url = '' }, response) => {
    if (url.includes('wait=true')) return;
    const node = { key: '/a', value: '{}', modifiedIndex: 1, createdIndex: 1 };
    const isMissing = method === 'GET' && url.startsWith('/v2/keys');
    const body = isMissing
      ? { errorCode: 100, message: 'Key not found', index: 1 }
      : { action: 'set', node, members: [] };
    response.writeHead(isMissing ? 404 : 200, {
      'Content-Type': 'application/json',
      'X-Etcd-Index': 1,
    });
    response.end(JSON.stringify(body));
  });
  writeFileSync(join(dataDir, 'machine-id'), 'a'.repeat(32));
  writeFileSync(join(dataDir, 'fleet.conf'), '');
  Object.assign(process.env, {
    FLEET_ETCD_SERVERS: stub.url,
    FLEET_PUBLIC_IP: '127.0.0.1',
    FLEET_MACHINE_ID_FILE: join(dataDir, 'machine-id'),
    FLEET_FENCE_FILE: join(dataDir, 'fence'),
  });
  run([`--config=${join(dataDir, 'fleet.conf')}`]);
  await once(stub.server, 'request');
  // Whatever has not run by then is only missing from the cache.
  await sleep(300);
  process.exit();
}

async function showSystemctlHelp() {
  await setMissingControlSocket();
  run(['--help']);
}

/** Makes a program believe that it runs on a process node, which keeps it away from the host's systemd. */
async function setMissingControlSocket() {
  const { controlSocketEnvVar } =
    await import('../../packages/coreos/units/dist/control/open-control.js');
  process.env[controlSocketEnvVar] = join(dataDir, 'none');
}

/**
 * Runs the most common commands on a stopped cluster. Its own CORRAL_HOME and an unreachable Docker socket keep
 * the host's clusters untouched.
 */
async function runCommands() {
  createCluster();
  Object.assign(process.env, {
    CORRAL_HOME: dataDir,
    CORRAL_NAME: clusterName,
    DOCKER_HOST: `unix://${dataDir}/none`,
  });
  const pendingCode = 10;
  for (const line of ['list', 'status', 'logs', 'exec n1 true', 'etcdctl get a']) {
    process.exitCode = pendingCode;
    run(line.split(' '));
    const isDone = () => process.exitCode !== pendingCode || undefined;
    await poll(isDone, { clock: systemClock, what: line, timeoutMs: 60_000 });
  }
  process.exit(0);
}

/** The daemon exits on its own, because no client tells it to boot the cluster. */
function runDaemon() {
  run([createCluster(), 'up', '1']);
}

/**
 * Writes the state of a stopped cluster, and returns its directory. The planner would take longer to import than
 * the whole workload runs, and every release opens this format.
 */
function createCluster() {
  const dir = join(dataDir, 'clusters', clusterName);
  const node = {
    name: 'n1',
    role: 'central',
    number: 1,
    address: '127.0.0.1',
    hostname: 'n1',
    machineId: 'a'.repeat(32),
    cloudConfig: { file: 'node.yaml', text: typicalConfig },
    environment: {},
    store: {},
  };
  const plan = {
    schema: 1,
    name: clusterName,
    runtime: 'process',
    number: 0,
    discoveryPort: 0,
    token: 't',
    publicTokens: [],
    size: 1,
    meeting: { by: 'discovery', url: 'http://127.0.0.1:0/t' },
    outsideEtcd: 'redirect',
    nodes: [node],
    createdAt: '',
  };
  mkdirSync(dir, { recursive: true, mode: 0o700 });
  writeFileSync(join(dir, 'maker'), `${process.pid}\n`);
  writeFileSync(join(dir, 'plan.json'), JSON.stringify(plan));
  return dir;
}

/** @param {readonly string[]} args */
function run(args) {
  process.argv = [process.execPath, name, ...args];
  bundle.run('start');
}

/** Serves `handler` on a free port, and returns the server and its URL. */
async function startStub(/** @type {import('node:http').RequestListener} */ handler) {
  const server = createServer(handler);
  const [port] = await freePorts(1);
  await once(server.listen(port, '127.0.0.1'), 'listening');
  return { server, url: `http://127.0.0.1:${port}` };
}

/** @param {string} method @param {string} url */
async function retryUntilOk(method, url, body = '') {
  const headers = { 'Content-Type': 'application/x-www-form-urlencoded' };
  for (;;) {
    const clientRequest = request(url, { method, headers }).end(body);
    const [response] = await once(clientRequest, 'response').catch(() => []);
    if (response !== undefined) await once(response.resume(), 'end');
    if (response?.statusCode < 300) return;
    await sleep(5);
  }
}
