// Starts etcd and an API server with the same flags, files and signals as controller-runtime's envtest,
// so that tests need no Go. Prints the results as JSON. With the argument `leave`, it exits without
// stopping the servers, as after a panic.
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync } from 'node:fs';
import { request } from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { poll, systemClock } from '@corral/kit';
import { freePorts, createTestAuthority } from '@corral/kit/testing';

const workDir = mkdtempSync('envtest-');
const [clientPort, peerPort, port] = await freePorts(3);
const etcdUrl = `http://127.0.0.1:${clientPort}`;
const serving = createTestAuthority(workDir, 'serving');
serving.issue('apiserver');
const users = createTestAuthority(workDir, 'client-cert-auth-ca');
const admin = users.issue('admin', { groups: ['system:masters'] });
const ann = users.issue('ann', { groups: ['cooks', 'guests'] });
const signingKey = join(workDir, 'sa-signer.key');
execFileSync('openssl', ['genrsa', '-out', signingKey, '2048'], { stdio: 'ignore' });

const { TEST_ASSET_ETCD: etcdFile, TEST_ASSET_KUBE_APISERVER: serverFile } = process.env;
const help = spawnSync(serverFile, ['--help'], { encoding: 'utf8' }).stdout;
const etcd = start(etcdFile, {
  'advertise-client-urls': etcdUrl,
  'data-dir': join(workDir, 'data'),
  'listen-client-urls': etcdUrl,
  'listen-peer-urls': `http://127.0.0.1:${peerPort}`,
  'unsafe-no-fsync': 'true',
});
await waitUntilHealthy(async () => (await fetch(`${etcdUrl}/health`)).ok);
const server = start(serverFile, {
  'allow-privileged': 'true',
  'authorization-mode': 'RBAC',
  'bind-address': '127.0.0.1',
  'cert-dir': workDir,
  'client-ca-file': users.cert,
  'disable-admission-plugins': 'ServiceAccount',
  'etcd-servers': etcdUrl,
  'secure-port': port,
  'service-account-issuer': `https://127.0.0.1:${port}/`,
  'service-account-key-file': signingKey,
  'service-account-signing-key-file': signingKey,
  'service-cluster-ip-range': '10.0.0.0/24',
});
await waitUntilHealthy(async () => (await send('GET', '/healthz')).status === 200);

const review = '/apis/authentication.k8s.io/v1/selfsubjectreviews';
const maps = '/api/v1/namespaces/kube-system/configmaps';
const { username, groups } = JSON.parse((await send('POST', review, ann, {})).body).status.userInfo;
const body = JSON.stringify({ name: 'create configmap in kube-system', kind: 'refused' });
const headers = { 'content-type': 'application/json' };
await fetch(`${process.env.CORRAL_API_URL}/fail-next`, { method: 'POST', headers, body });
const created = [];
for (const user of [admin, admin, ann, undefined]) {
  created.push((await send('POST', maps, user, { metadata: { name: 'a' } })).status);
}
const clusterKeys = await listKeys(process.env.CORRAL_URL);
const codes = [];
for (const program of process.argv[2] === 'leave' ? [] : [server, etcd]) {
  process.kill(-Number(program.pid), 'SIGTERM');
  codes.push((await once(program, 'exit'))[0]);
}
const isInCluster = clusterKeys.some((key) => key.endsWith('/configmaps/kube-system/a'));
const hasHelp = help.includes('--secure-port');
console.log(
  JSON.stringify({ hasHelp, username, groups, created, isInCluster, codes, folder: workDir }),
);
process.exit();

function start(file, flags) {
  const args = Object.entries(flags).map(([name, value]) => `--${name}=${value}`);
  return spawn(file, args, { detached: true, stdio: 'ignore' });
}

function waitUntilHealthy(check) {
  const attempt = async () => (await check().catch(() => false)) || undefined;
  return poll(attempt, { clock: systemClock, what: 'a healthy program', timeoutMs: 120_000 });
}

async function listKeys(url) {
  const allKeys = JSON.stringify({ key: 'AA==', range_end: 'AA==', keys_only: true });
  const { kvs } = await (
    await fetch(`${url}/v3/kv/range`, { method: 'POST', body: allKeys })
  ).json();
  return kvs.map(({ key }) => atob(key));
}

async function send(method, path, user, object) {
  const clientCertificate = user && { cert: readFileSync(user.cert), key: readFileSync(user.key) };
  const options = { method, headers: { 'content-type': 'application/json' }, agent: false };
  const tls = { ca: readFileSync(serving.cert), ...clientCertificate };
  const clientRequest = request(`https://127.0.0.1:${port}${path}`, { ...options, ...tls });
  const [response] = await once(clientRequest.end(object && JSON.stringify(object)), 'response');
  return { status: response.statusCode, body: await text(response) };
}
