// Runs the pods of a Kubernetes export that requires certificates, to test the host names that it asks
// for and its readiness probe. Corral's store uses Node's host name check, and a real etcd verifies a
// connecting peer through DNS.
import { spawnSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { checkServerIdentity } from 'node:tls';
import { fileURLToPath } from 'node:url';
import { findTool, systemBinDirs } from '@corral/kit';
import { createTestAuthority, reportNotTested } from '@corral/kit/testing';
import { expect, it, onTestFinished } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { kubernetesWriter } from '../src/kubernetes.js';
import { createCluster, etcdStore, createNode } from './clusters.js';

const certificates = { certificate: '/tls/pod.crt', key: '/tls/pod.key', trustedCa: '/tls/ca.crt' };
const tls = { ...certificates, checksClients: true };
const settings = { ETCD_QUOTA_BACKEND_BYTES: '200000' };
const nodes = ['n1', 'n2', 'n3'].map((name) =>
  createNode(name, { clientTls: tls, peerTls: tls, settings }),
);
const realStore = { ...etcdStore, servesV2: false };
const corralStore = { ...createCluster().store, servesV3: true };
const corralProgram = fileURLToPath(new URL('../../../kv-raft/bin/etcd2.js', import.meta.url));

function issueRequestedCertificate(store = realStore) {
  const dir = mkdtempSync(join(tmpdir(), 'corral-export-'));
  onTestFinished(() => rmSync(dir, { recursive: true, force: true }));
  const { text } = kubernetesWriter(createCluster({ store, nodes })).files[0];
  const [, names = ''] = /^# The certificates must be valid for [^]*?:\n# (.*)$/m.exec(text) ?? [];
  const san = names
    .split(' ')
    .map((name) => `DNS:${name}`)
    .join(',');
  const authority = createTestAuthority(dir);
  return { dir, text, ca: authority.cert, keyPair: authority.issue('pod', { san }) };
}

type Container = {
  env: { name: string; value?: string }[];
  readinessProbe: { httpGet: { port: number; path: string } };
};

function parseContainer(text: string): Container {
  const statefulSet = parseAllDocuments(text)
    .map((document) => document.toJS() as { kind: string; spec: { template: unknown } })
    .find(({ kind }) => kind === 'StatefulSet');
  const { template } = statefulSet!.spec as { template: { spec: { containers: [Container] } } };
  return template.spec.containers[0];
}

function parsePodEnvironment(text: string): Readonly<Record<string, string>> {
  const { env } = parseContainer(text);
  return Object.fromEntries(env.map(({ name, value = '' }) => [name, value]));
}

const hosts = ['try-0', 'try-1', 'try-2'].map((pod) => `${pod}.try-peers`);

it("asks for certificate names that pass Node's host name check for all members and the service", () => {
  const { text, keyPair } = issueRequestedCertificate();
  const certificate = new X509Certificate(readFileSync(keyPair.cert)).toLegacyObject();

  expect(parsePodEnvironment(text)['ETCD_INITIAL_CLUSTER']).toBe(
    hosts.map((host) => `${host.split('.')[0] ?? ''}=https://${host}:2380`).join(','),
  );
  for (const host of [...hosts, 'try', 'localhost']) {
    expect(checkServerIdentity(host, certificate), host).toBeUndefined();
  }
});

/** Runs three etcd members and a client in a separate network namespace, with a fake Kubernetes DNS server. */
const podsScript = `
ip link set lo up
mount --bind "$1/resolv.conf" /etc/resolv.conf
node --input-type=module -e "$2" &
for i in 0 1 2; do
  ip addr add 10.9.0.$i/32 dev lo
  env -i PATH="$PATH" GODEBUG=netdns=go sh -c '. "$0" && exec "$1"' "$1/pod-$i.env" "$3" 2>"$1/pod-$i.log" &
  eval "pid$i=$!"
done
export GODEBUG=netdns=go ETCDCTL_API=3 ETCDCTL_ENDPOINTS=https://try-1.try-peers:2379
export ETCDCTL_CACERT="$1/ca.crt" ETCDCTL_CERT="$1/pod.crt" ETCDCTL_KEY="$1/pod.key"
exec 2>"$1/client.log"
probe() { curl -fs -m 3 -o /dev/null "http://10.9.0.1:$1"; }
until etcdctl put /a b; do :; done
until etcdctl alarm list | grep -q NOSPACE; do head -c 300000 /dev/zero | tr '\\0' x | etcdctl put /large >&2; done
until probe "$4"; do :; done
echo ready during the alarm
kill -9 $pid0 $pid2
while probe "$4"; do :; done
echo not ready without a quorum
`;
const tools = ['curl', 'etcd', 'etcdctl', 'ip', 'unshare'];
// Search only the system directories, because npm puts Corral's own etcd and etcdctl first on PATH.
const environment = { PATH: [...systemBinDirs, dirname(process.execPath)].join(':') };
const canUnshare = spawnSync('unshare', ['-Urmn', 'true']).status === 0;
const missingTools = tools.filter((name) => findTool(name, environment) === undefined);
const canRunEtcd = missingTools.length === 0 && canUnshare;
if (!canRunEtcd) {
  reportNotTested(
    'Kubernetes certificates are not tested with a real etcd: etcd, another tool or namespaces are unavailable',
  );
}

it.runIf(canRunEtcd).each([
  ['a real etcd', realStore, 'etcd'],
  ["Corral's store", corralStore, corralProgram],
])(
  'lets %s form a cluster, whose members are ready while they have a quorum',
  { timeout: 90_000 },
  (_, store, program) => {
    const { dir, text } = issueRequestedCertificate(store);
    const { port, path } = parseContainer(text).readinessProbe.httpGet;
    const podEnvironment = parsePodEnvironment(text);
    for (const [i] of hosts.entries()) {
      const lines = Object.entries(podEnvironment).map(([name, value]) => {
        const podValue = value
          .replaceAll('$(POD_NAME)', `try-${i}`)
          .replaceAll('0.0.0.0', `10.9.0.${i}`)
          .replace('/etc/etcd/tls', dir)
          .replace('/var/lib/etcd/data', join(dir, `data-${i}`));
        return `export ${name}='${podValue}'\n`;
      });
      writeFileSync(join(dir, `pod-${i}.env`), lines.join(''));
    }
    writeFileSync(
      join(dir, 'resolv.conf'),
      'nameserver 127.0.0.1\nsearch default.svc.cluster.local\n',
    );
    const fqdns = hosts.map((host) => `${host}.default.svc.cluster.local`);
    const records = {
      a: Object.fromEntries(fqdns.map((host, i) => [host, `10.9.0.${i}`])),
      ptr: Object.fromEntries(fqdns.map((host, i) => [`10.9.0.${i}`, host])),
    };
    const dnsModuleUrl = new URL('../../../kit/dist/testing/dns-server.js', import.meta.url).href;
    const dnsScript = `import { startDns } from '${dnsModuleUrl}'; await startDns(${JSON.stringify(records)}, 53);`;
    const args = [
      '-Urmn',
      '--pid',
      '--fork',
      '--kill-child',
      'sh',
      '-c',
      podsScript,
      'sh',
      dir,
      dnsScript,
      program,
      `${port}${path}`,
    ];

    const result = spawnSync('unshare', args, {
      encoding: 'utf8',
      timeout: 60_000,
      killSignal: 'SIGKILL',
      env: environment,
    });

    const logs = ['pod-0.log', 'client.log'].map((name) => readFileSync(join(dir, name), 'utf8'));
    expect(result.stdout, `${result.stderr}${logs.join('').slice(-3_000)}`).toBe(
      'OK\nready during the alarm\nnot ready without a quorum\n',
    );
  },
);
