// Tests the Docker Compose and Docker Swarm files by parsing their YAML.
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { writers } from '../src/index.js';
import type { ExportedCluster, TlsFiles } from '../src/index.js';
import { createCluster, etcdStore, createNode, tlsCluster } from './clusters.js';

type ComposeFile = {
  readonly services: Record<
    string,
    {
      readonly image: string;
      readonly entrypoint?: readonly string[];
      readonly environment?: Record<string, string>;
      readonly volumes?: readonly unknown[];
      readonly ports?: readonly unknown[];
      readonly healthcheck: Record<string, unknown>;
      readonly deploy?: Record<string, unknown>;
      readonly secrets?: readonly unknown[];
    }
  >;
  readonly volumes: Record<string, { readonly name: string }>;
  readonly networks?: Record<string, unknown>;
  readonly secrets?: Record<string, unknown>;
};

function exportCompose(
  exported: ExportedCluster,
  target = 'compose',
): { readonly text: string; readonly file: ComposeFile } {
  const text = writers[target]?.(exported).files[0].text ?? '';
  return { text, file: parse(text, { merge: true, version: '1.1' }) as ComposeFile };
}

/** Order matters, because users run the commands in a file from top to bottom. */
function expectInOrder(text: string, fragments: readonly string[]): void {
  const offsets = fragments.map((fragment) => text.indexOf(fragment));
  expect(offsets).not.toContain(-1);
  expect(offsets).toEqual(offsets.toSorted((a, b) => a - b));
}

it('gives each member a name, a volume and a host port', () => {
  const { services, volumes } = exportCompose(createCluster()).file;

  expect(services['n2']?.environment).toMatchObject({
    ETCD_NAME: 'n2',
    // One URL is for clients in other containers, and one for clients on the host.
    ETCD_ADVERTISE_CLIENT_URLS: 'http://n2:2379,http://127.0.0.1:2389',
    ETCD_INITIAL_CLUSTER: 'n1=http://n1:2380,n2=http://n2:2380,n3=http://n3:2380',
    ETCD_INITIAL_CLUSTER_TOKEN: 'try-1',
  });
  expect(services['n2']?.volumes).toEqual(['n2:/var/lib/etcd']);
  expect(services['w1']?.environment).toMatchObject({ ETCD_PROXY: 'on' });
  expect(Object.values(services).map(({ ports }) => ports)).toEqual(
    [2379, 2389, 2399, 2409].map((port) => [`127.0.0.1:${port}:2379`]),
  );
  // Volume names contain the token, so that another cluster with the same name cannot pick up this
  // data.
  const names = ['try-1-n1', 'try-1-n2', 'try-1-n3'];
  expect(Object.values(volumes)).toEqual(names.map((name) => ({ name })));
});

it('runs the proxy of a real etcd as a gateway', () => {
  const { services } = exportCompose(createCluster({ store: etcdStore })).file;

  expect(services['w1']?.entrypoint?.slice(1)).toEqual([
    'gateway',
    'start',
    '--listen-addr=0.0.0.0:2379',
    '--endpoints=n1:2379,n2:2379,n3:2379',
  ]);
  expect(services['n1']?.environment).toMatchObject({ ETCD_ENABLE_V2: 'true' });
});

it("mounts initial data for Corral's store, and lists restore commands for a real etcd", () => {
  const corralServices = exportCompose(createCluster({ data: { folder: './try: data' } })).file
    .services;
  const data = { folder: './d', hasSnapshot: true, v2Keys: { hidden: ['/_a b'] } };
  const { text, file } = exportCompose(createCluster({ store: etcdStore, data }));

  expect(corralServices['n1']?.volumes).toContainEqual({
    type: 'bind',
    source: './try: data',
    target: '/initial-data',
    read_only: true,
  });
  expect(corralServices['n1']?.environment).toMatchObject({ ETCD_INITIAL_DATA: '/initial-data' });
  expect(corralServices['w1']?.volumes).toBeUndefined();
  // The header tells the user to keep the directory, because Docker does not start a container
  // whose mounted directory is missing.
  expect(exportCompose(createCluster({ data: { folder: './d' } })).text).toContain(
    'Keep that directory',
  );
  expect(file.services['n1']?.environment).not.toHaveProperty('ETCD_INITIAL_DATA');
  expect(text).toContain(
    'n2 etcdctl snapshot restore /initial-data/snapshot.db --data-dir /var/lib/etcd/data --name n2',
  );
  expect(text).toContain("import --snap ./d/v2-keys.json --hidden '/_a b'\n");
  expectInOrder(text, ['snapshot restore', 'up -d ', 'import --snap']);
  // Since etcd 3.6, only etcdutl can restore a snapshot.
  const etcd36 = { ...etcdStore, image: 'quay.io/coreos/etcd:v3.6.1', servesV2: false };
  expect(exportCompose(createCluster({ store: etcd36, data })).text).toContain(
    'n2 etcdutl snapshot restore',
  );
});

it('mounts the initial data for Swarm members from a copy on their machines', () => {
  const { text, file } = exportCompose(createCluster({ data: { folder: './data' } }), 'swarm');
  const source = '/var/lib/try-1-initial-data';

  expect(file.services['n1']?.volumes).toContainEqual({
    type: 'bind',
    source,
    target: '/initial-data',
    read_only: true,
  });
  expect(file.services['w1']?.volumes).toBeUndefined();
  expect(text).toContain(`scp -r ./data MACHINE:${source}\n`);

  const etcdData = { folder: './d', hasSnapshot: true, v2Keys: { hidden: [] } };
  const etcdText = exportCompose(createCluster({ store: etcdStore, data: etcdData }), 'swarm').text;
  const restoreCommand = `docker run --rm -v try-1-n2:/var/lib/etcd -v ${source}:/initial-data:ro ${etcdStore.image} etcdctl snapshot restore /initial-data/snapshot.db --data-dir /var/lib/etcd/data --name n2 --initial-cluster n1=http://n1:2380,`;
  expectInOrder(etcdText, [
    'scp -r ./d ',
    restoreCommand,
    'stack deploy',
    'import --snap ./d/v2-keys.json',
  ]);
});

it('escapes user text that looks like YAML or variables', () => {
  const hostile = 'a: $HOME ${X} # "b"\n  - c';
  const { text, file } = exportCompose(
    createCluster({
      nodes: [createNode('n1', { settings: { ETCD_CORS: hostile } })],
      omissions: [{ what: 'x\nservices: {}', why: 'y' }],
    }),
  );

  const { services } = exportCompose(
    createCluster({ nodes: [createNode('on'), createNode('1e3')] }),
  ).file;
  expect(Object.keys(services)).toEqual(['on', '1e3']);
  // Compose reads $$ as $.
  expect(file.services['n1']?.environment?.['ETCD_CORS']).toBe(hostile.replaceAll('$', '$$$$'));
  expect(text).toContain('# - x\n# services: {}: y\n');
});

it('pins Swarm members by label and gives them a health check that needs no quorum', () => {
  const { text, file } = exportCompose(createCluster(), 'swarm');
  const { services, volumes, networks } = file;

  expect(services['n2']).toMatchObject({
    volumes: ['n2:/var/lib/etcd'],
    ports: [{ target: 2379, published: 2379, protocol: 'tcp', mode: 'host' }],
    deploy: {
      endpoint_mode: 'dnsrr',
      placement: { constraints: ['node.labels.etcd-try-1 == n2'] },
    },
  });
  expect(JSON.stringify(services['n2']?.healthcheck)).toContain('/debug/member');
  expect(volumes['n2']).toEqual({ name: 'try-1-n2' });
  // Without a fixed name, each stack gets its own network, so the service names of two stacks
  // cannot collide.
  expect(networks?.['store']).not.toHaveProperty('name');

  const warnings = ['Port 2379 is open to anyone', 'DOCKER_SERVICE_PREFER_OFFLINE_IMAGE=1'];
  for (const warning of warnings) expect(text).toContain(warning);
  expect(exportCompose(tlsCluster, 'swarm').text).not.toMatch(/is open|OFFLINE/);

  const etcdService = exportCompose(createCluster({ store: etcdStore }), 'swarm').file.services[
    'n2'
  ];
  expect(etcdService?.healthcheck).toEqual({ disable: true });
});

it('gives certificates unique names when it collects them from several directories into one', () => {
  const tlsFiles = (subdir: string): TlsFiles => ({
    certificate: `/etc/${subdir}/cert.pem`,
    key: `/etc/${subdir}/key.pem`,
    trustedCa: '/etc/ca.pem',
    checksClients: true,
  });
  const tlsExport = createCluster({
    nodes: [createNode('a.b', { clientTls: tlsFiles('client'), peerTls: tlsFiles('peer') })],
  });
  const { text, file } = exportCompose(tlsExport);
  const { environment, volumes } = file.services['a-b'] ?? {};

  expect(environment).toMatchObject({
    ETCD_NAME: 'a.b',
    ETCD_INITIAL_CLUSTER: 'a.b=https://a-b:2380',
    ETCD_CERT_FILE: '/etc/etcd/tls/etc-client-cert.pem',
    ETCD_PEER_CERT_FILE: '/etc/etcd/tls/etc-peer-cert.pem',
    ETCD_PEER_TRUSTED_CA_FILE: '/etc/etcd/tls/ca.pem',
    ETCD_CLIENT_CERT_AUTH: 'true',
  });
  expect(volumes).toContainEqual({
    type: 'bind',
    source: './tls',
    target: '/etc/etcd/tls',
    read_only: true,
  });
  expectInOrder(text, ['must be valid for a-b and localhost', 'up -d ']);
  const stack = exportCompose(tlsExport, 'swarm').file;
  expect(Object.keys(stack.secrets ?? {})).toHaveLength(5);
  expect(stack.services['a-b']?.secrets).toContainEqual({
    source: 'ca-pem',
    target: '/etc/etcd/tls/ca.pem',
  });
});

it('places Swarm proxies on separate machines by giving each its own label value', () => {
  const nodes = ['n1', 'w1', 'w2'].map((name) => createNode(name));

  const { text, file } = exportCompose(createCluster({ nodes }), 'swarm');

  for (const [i, name] of ['w1', 'w2'].entries()) {
    const placement = { constraints: [`node.labels.etcd-try-1-proxy == ${name}`] };
    expect(file.services[name]).toMatchObject({ deploy: { placement } });
    expectInOrder(text, [`--label-add etcd-try-1-proxy=${name} MACHINE-${i + 1}`, 'stack deploy']);
  }
  // Swarm's `spread` preference would not work: it spreads the tasks of one service, and each node
  // is a separate service.
  expect(text).not.toContain('spread');
  expect(exportCompose(createCluster({ nodes: [createNode('n1')] }), 'swarm').text).not.toMatch(
    /prox/i,
  );
});
