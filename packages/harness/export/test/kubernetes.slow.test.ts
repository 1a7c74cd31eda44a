import { pathToFileURL } from 'node:url';
import { reportNotTested } from '@corral/kit/testing';
import { describe, expect, test } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { kubernetesWriter } from '../src/kubernetes.js';
import type { ExportedCluster } from '../src/index.js';
import { createCluster, etcdStore, createNode, tlsCluster } from './clusters.js';

type Fields = Readonly<Record<string, unknown>>;

function exportObjects(exported: ExportedCluster): readonly Fields[] {
  return parseAllDocuments(kubernetesWriter(exported).files[0].text).map((document) => {
    expect(document.errors).toEqual([]);
    return document.toJS() as Fields;
  });
}

/** Returns the value at a path such as `spec/ports/0`. */
function getPath(object: unknown, path: string): unknown {
  let child = object;
  for (const key of path.split('/')) child = (child as Fields | undefined)?.[key];
  return child;
}

function getStatefulSet(exported: ExportedCluster): Fields {
  const statefulSet = exportObjects(exported).find(({ kind }) => kind === 'StatefulSet');
  if (statefulSet === undefined) throw new Error('no StatefulSet');
  return statefulSet;
}

function getContainer(exported: ExportedCluster): unknown {
  return getPath(getStatefulSet(exported), 'spec/template/spec/containers/0');
}

function getEnvironment(exported: ExportedCluster): Fields {
  const variables = getPath(getContainer(exported), 'env') as readonly Fields[];
  return Object.fromEntries<unknown>(variables.map(({ name, value }) => [String(name), value]));
}

const unusualCluster = createCluster({
  name: '3_of-them_',
  token: '3_of-them_-1',
  nodes: [createNode('n1', { settings: { ETCD_CORS: 'a: b # $(POD_NAME) $$\n- c' } })],
  omissions: [{ what: 'a\nkind: Secret', why: 'it\u2028breaks', instead: 'nothing' }],
});

test('addresses members by their stable pod names', () => {
  expect(getPath(getStatefulSet(createCluster()), 'spec/replicas')).toBe(3);
  const names = exportObjects(createCluster())
    .filter(({ spec }) => getPath(spec, 'clusterIP') === 'None')
    .map((service) => getPath(service, 'metadata/name'));
  expect(names).toEqual([getPath(getStatefulSet(createCluster()), 'spec/serviceName')]);
  expect(getEnvironment(createCluster())).toMatchObject({
    ETCD_NAME: '$(POD_NAME)',
    ETCD_INITIAL_ADVERTISE_PEER_URLS: 'http://$(POD_NAME).try-peers:2380',
    ETCD_INITIAL_CLUSTER:
      'try-0=http://try-0.try-peers:2380,try-1=http://try-1.try-peers:2380,try-2=http://try-2.try-peers:2380',
  });
});

test('selects the member pods in every object, and lets only one pod be disrupted at a time', () => {
  const labels = getPath(getStatefulSet(createCluster()), 'spec/template/metadata/labels');
  const selectors = exportObjects(createCluster()).map(
    ({ spec }) => getPath(spec, 'selector/matchLabels') ?? getPath(spec, 'selector'),
  );
  expect(selectors).toEqual([labels, labels, labels, labels]);
  const budget = exportObjects(createCluster()).find(({ kind }) => kind === 'PodDisruptionBudget');
  expect(getPath(budget, 'spec/maxUnavailable')).toBe(1);
});

test("names the volume claim after the cluster token, so that another cluster's volumes are not reused", () => {
  const getClaimName = (exported: ExportedCluster): unknown => {
    const claim = getPath(getStatefulSet(exported), 'spec/volumeClaimTemplates/0/metadata/name');
    expect(getPath(getContainer(exported), 'volumeMounts/0/name')).toBe(claim);
    return claim;
  };
  expect(getClaimName(createCluster())).toBe('try-1');
  expect(getClaimName(unusualCluster)).toBe('etcd-3-of-them--1');
});

test('omits the disruption budget if the cluster cannot tolerate losing a member', () => {
  const kinds = exportObjects(unusualCluster).map(({ kind }) => kind);
  expect(kinds).toEqual(['Service', 'Service', 'StatefulSet']);
});

test('sanitizes object names and escapes user text', () => {
  expect(exportObjects(unusualCluster).map((object) => getPath(object, 'metadata/name'))).toEqual([
    'etcd-3-of-them',
    'etcd-3-of-them-peers',
    'etcd-3-of-them',
  ]);
  // The name "kubernetes" is taken by the Service through which pods reach the API server.
  expect(getPath(exportObjects(createCluster({ name: 'kubernetes' }))[0], 'metadata/name')).toBe(
    'etcd-kubernetes',
  );
  // Kubernetes reads $$ as a single $.
  expect(getEnvironment(unusualCluster)).toMatchObject({
    ETCD_CORS: 'a: b # $$(POD_NAME) $$$$\n- c',
  });
});

test('mounts certificates from a Secret', () => {
  const environment = getEnvironment(tlsCluster);
  expect(environment).toMatchObject({
    ETCD_ENABLE_V2: 'true',
    ETCD_LISTEN_CLIENT_URLS: 'https://0.0.0.0:2379',
    ETCD_CERT_FILE: '/etc/etcd/tls/it is.pem',
    ETCD_CLIENT_CERT_AUTH: 'true',
    ETCD_PEER_TRUSTED_CA_FILE: '/etc/etcd/tls/ca.pem',
  });
  expect(environment).not.toHaveProperty('ETCD_PEER_CLIENT_CERT_AUTH');
  const toNames = (list: unknown): unknown => (list as readonly Fields[]).map(({ name }) => name);
  expect(toNames(getPath(getContainer(tlsCluster), 'volumeMounts'))).toEqual(['try-1', 'tls']);
  expect(toNames(getPath(getStatefulSet(tlsCluster), 'spec/template/spec/volumes'))).toEqual([
    'tls',
  ]);
  expect(kubernetesWriter(tlsCluster).files[0].text).toMatch(
    /create secret [^]*--from-file='it is.pem=\/etc\/ssl\/etcd\/it is.pem'[^]*kubectl apply/,
  );
});

test.each([
  ['plain HTTP', {}, { port: 2379 }, undefined],
  ['TLS', { clientTls: { checksClients: false } }, { port: 2379, scheme: 'HTTPS' }, undefined],
  ['certificates', { clientTls: { checksClients: true } }, { port: 2381 }, 'http://0.0.0.0:2381'],
  [
    'certificates and peers on port 2381',
    { clientTls: { checksClients: true }, peerPorts: [2381] },
    { port: 2382 },
    'http://0.0.0.0:2382',
  ],
])('probes the health of a member with %s, except for NOSPACE', (_, fields, target, listener) => {
  const exported = createCluster({ nodes: [createNode('n1', fields)] });

  expect(getPath(getContainer(exported), 'readinessProbe/httpGet')).toEqual({
    path: '/health?exclude=NOSPACE',
    ...target,
  });
  expect(getEnvironment(exported)['ETCD_LISTEN_METRICS_URLS']).toBe(listener);
});

test('reports member names, proxies and per-member settings as omissions', () => {
  const customNode = createNode('n2', { settings: { ETCD_HEARTBEAT_INTERVAL: '200' } });
  const { files, omissions } = kubernetesWriter(
    createCluster({ nodes: [createNode('n1'), customNode, createNode('w1')] }),
  );
  expect(omissions.map(({ what }) => what)).toEqual([
    'the names n1 n2',
    'the proxies on w1',
    'ETCD_HEARTBEAT_INTERVAL of n2',
  ]);
  for (const { what } of omissions) expect(files[0].text).toContain(`# - ${what}`);
});

/**
 * The directory of the npm package `kubernetes-models`, which validates objects against the
 * Kubernetes API schema.
 */
const schemaDir = process.env['CORRAL_TEST_KUBERNETES'] ?? '';
if (schemaDir === '') {
  reportNotTested(
    'Kubernetes files are not validated against the schema: CORRAL_TEST_KUBERNETES is not set',
  );
}

describe.skipIf(schemaDir === '')('validation against the Kubernetes schema', () => {
  const schemaFiles: Fields = {
    Service: 'IoK8sApiCoreV1Service',
    StatefulSet: 'IoK8sApiAppsV1StatefulSet',
    PodDisruptionBudget: 'IoK8sApiPolicyV1PodDisruptionBudget',
  };
  type Validate = ((data: unknown) => boolean) & { readonly errors?: unknown };

  async function validateObject(object: Fields): Promise<unknown> {
    const file = pathToFileURL(
      `${schemaDir}/_schemas/${String(schemaFiles[String(object['kind'])])}.js`,
    );
    const { validate } = (await import(file.href)) as { readonly validate: Validate };
    const unreadPaths = new Set<string>();
    return validate(trackReads(object, '', unreadPaths)) ? [...unreadPaths] : validate.errors;
  }

  /**
   * Wraps `value` in proxies that leave the paths of unread fields in `unreadPaths`. This finds
   * unknown fields, which the validator accepts but never reads.
   */
  function trackReads(value: unknown, path: string, unreadPaths: Set<string>): unknown {
    if (typeof value !== 'object' || value === null) return value;
    const fields = Object.entries(value).map(([key, child]) => {
      unreadPaths.add(`${path}/${key}`);
      return [key, trackReads(child, `${path}/${key}`, unreadPaths)] as const;
    });
    const copy = Array.isArray(value)
      ? fields.map(([, fieldValue]) => fieldValue)
      : Object.fromEntries(fields);
    return new Proxy(copy, {
      get(target, key): unknown {
        unreadPaths.delete(`${path}/${String(key)}`);
        return Reflect.get(target, key);
      },
    });
  }

  test.each([
    ['a single-member cluster', unusualCluster],
    ['the default cluster', createCluster()],
    ['a cluster with TLS', tlsCluster],
  ])('accepts %s', async (_, exported) => {
    for (const object of exportObjects(exported)) expect(await validateObject(object)).toEqual([]);
  });

  test('detects an unknown field', async () => {
    expect(await validateObject({ ...getStatefulSet(unusualCluster), specs: 1 })).toEqual([
      '/specs',
    ]);
  });
});

test('uses an init container to make members wait for the initial data', () => {
  const data = { folder: './old data' };
  const spec = getPath(getStatefulSet(createCluster({ data })), 'spec/template/spec');
  const mounts = getPath(spec, 'containers/0/volumeMounts') as readonly Fields[];

  expect(getPath(spec, 'initContainers/0/name')).toBe('initial-data');
  expect(mounts.find(({ subPath }) => subPath === 'initial-data')?.['mountPath']).toBe(
    getEnvironment(createCluster({ data }))['ETCD_INITIAL_DATA'],
  );
  // The copy commands must come before `kubectl rollout status`, which finishes only when the
  // members have their data.
  expect(kubernetesWriter(createCluster({ data })).files[0].text).toMatch(
    /corral image build etcd2[^]*kubectl apply[^]*kubectl cp '.\/old data' \$pod:[^]*kubectl rollout/,
  );
  expect(
    getPath(getStatefulSet(createCluster()), 'spec/template/spec/initContainers'),
  ).toBeUndefined();
});

test('starts a real etcd without data, and lists the commands that copy the keys into it', () => {
  const data = { folder: './old data', hasSnapshot: true, v2Keys: { hidden: ['/_a'] } };
  const { omissions, files } = kubernetesWriter(createCluster({ store: etcdStore, data }));

  expect(omissions).toContainEqual(expect.objectContaining({ what: 'the data in ./old data' }));
  expect(files[0].text).toMatch(
    /rollout status[^]*port-forward service\/try 12379:2379[^]*make-mirror http:\/\/127.0.0.1:12379\)\n[^]*import --snap '.\/old data\/v2-keys.json' --hidden \/_a\n/,
  );
  expect(files[0].text).not.toContain('snapshot restore');
});
