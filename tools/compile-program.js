// Creates the V8 code cache for a bundled program, so that later starts skip compilation. It runs
// the program through a typical workload, and the cache holds only the functions that this run
// compiled.
//
//   node tools/compile-program.js NAME BUNDLE_DIR DATA_DIR
//
// DATA_DIR is an empty directory for the program's files. tools/bundle.js runs this script.
import { writeFileSync } from 'node:fs';
import { request } from 'node:http';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import v8 from 'node:v8';
import { freePorts } from '../packages/kit/dist/testing/free-port.js';
import { ClusterState } from '../packages/cluster/dist/model/home/state.js';
import { makePlan } from '../packages/cluster/dist/model/make-plan/plan.js';
import { encodeCodeCache, readBundle } from '../packages/kit/dist/bundle/bundled.js';

/**
 * The warm-up workload of each program. The process exits when the program or the workload
 * finishes. A program that is not listed runs with `--help`, which caches only its startup code.
 */
const work = {
  etcd2: () => serveStore(useKeys),
  etcd: () => serveStore(useKeysOfV3),
  'coreos-cloudinit': applyConfig,
  'discovery-service': serveTokens,
  corral: listClusters,
  keeper: holdCluster,
};

/**
 * A cloud-config with one finding to report. It uses only common YAML syntax, so that the parser
 * for rare syntax stays out of the cache.
 */
const commonConfig = `#cloud-config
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

const [name, folder, data] = process.argv.slice(2);
const bundled = readBundle(pathToFileURL(`${folder}/`));
// Keep the program from changing V8 flags here, because V8 rejects a cache that was created with
// other flags. In a real start, the program sets its flags only after its code is loaded.
v8.setFlagsFromString = () => undefined;
process.on('exit', () => {
  const code = bundled.script.createCachedData();
  writeFileSync(join(folder, 'main.compiled'), encodeCodeCache(bundled.source, code));
});
await (work[name] ?? (() => run(['--help'])))();

async function serveStore(use) {
  const [client, peer] = (await freePorts(2)).map((port) => `http://127.0.0.1:${port}`);
  run([
    '--name',
    'compile',
    '--data-dir',
    data,
    '--listen-client-urls',
    client,
    '--advertise-client-urls',
    client,
    '--listen-peer-urls',
    peer,
    '--initial-advertise-peer-urls',
    peer,
    '--initial-cluster',
    `compile=${peer}`,
  ]);
  await use(client);
  process.exit();
}

async function useKeys(client) {
  await answered('PUT', `${client}/v2/keys/a`);
  await answered('GET', `${client}/v2/keys/a`);
}

async function useKeysOfV3(client) {
  await answered('POST', `${client}/v3/kv/put`, '{"key":"YQ=="}');
  await answered('POST', `${client}/v3/kv/range`, '{"key":"YQ=="}');
}

async function serveTokens() {
  const [port] = await freePorts(1);
  run(['--addr', `127.0.0.1:${port}`, '--data-dir', data, '--token', 'a=1']);
  const token = `http://127.0.0.1:${port}/a`;
  await answered('GET', `${token}/_config/size`);
  await answered('PUT', `${token}/1`, 'a=http://127.0.0.1:1');
  await answered('GET', token);
  process.exit();
}

/** Applies `typicalConfig` once with each report format. */
async function applyConfig() {
  const file = join(data, 'user_data');
  writeFileSync(file, commonConfig);
  const exit = process.exit.bind(process);
  for (const report of ['reference', 'pretty']) {
    await new Promise((resolve) => {
      process.exit = resolve;
      run([`-from-file=${file}`, `-root=${data}`, `-report=${report}`]);
    });
  }
  exit();
}

/** Lists clusters with an empty CORRAL_HOME and no Docker daemon, so that the host's clusters are not touched. */
function listClusters() {
  Object.assign(process.env, { CORRAL_HOME: data, DOCKER_HOST: `unix://${data}/none` });
  run(['list']);
}

/** The daemon exits on its own, because no client tells it to boot the cluster. */
function holdCluster() {
  const spec = { name: 'k', central: 1, workers: 0, cloudConfigs: {}, ignoreUnknown: false };
  const numbers = { number: 0, discoveryPort: 0, token: 't', createdAt: '' };
  const state = new ClusterState(data, 'k');
  state.createPlan(makePlan(spec, numbers).plan, process.pid);
  run([state.folder, 'up', '1']);
}

function run(words) {
  process.argv = [process.execPath, name, ...words];
  bundled.run();
}

async function answered(method, url, value = '1') {
  while ((await ask(method, url, value)) >= 300)
    await new Promise((resolve) => setTimeout(resolve, 5));
}

/** Resolves to the HTTP status code, or to Infinity if the request fails. */
function ask(method, url, value) {
  return new Promise((resolve) => {
    const asked = request(url, { method });
    asked.on('response', (answer) => answer.resume().on('end', () => resolve(answer.statusCode)));
    asked.on('error', () => resolve(Infinity));
    asked.setHeader('Content-Type', 'application/x-www-form-urlencoded');
    const bodies = { PUT: `value=${value}`, POST: value };
    asked.end(bodies[method] ?? '');
  });
}
