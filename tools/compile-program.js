// Keeps what V8 compiles while a bundled program does its work, so that no start has to do it again.
// Only the functions that are needed for that are among it.
//
//   node tools/compile-program.js NAME FOLDER DATA   the folder of the bundle, and an empty one for what
//                                                    the program writes; part of tools/bundle.js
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
 * What a program is asked to do: it ends by itself, or when that is done. Of one that is not here only the
 * start is kept.
 */
const work = {
  etcd2: () => serveStore(useKeys),
  etcd: () => serveStore(useKeysOfV3),
  'coreos-cloudinit': applyConfig,
  'discovery-service': serveTokens,
  corral: listClusters,
  keeper: holdCluster,
};

/** In the form of most, with something to find, so that the reader of rare forms is left out. */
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
// V8 refuses code that was compiled with other flags: a program that sets some does so when its code is loaded.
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

/** With each of its reports. */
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

/** None of this machine. */
function listClusters() {
  Object.assign(process.env, { CORRAL_HOME: data, DOCKER_HOST: `unix://${data}/none` });
  run(['list']);
}

/** It ends by itself, since nobody asks it to boot the cluster. */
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

/** The status of the answer; Infinity without one. */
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
