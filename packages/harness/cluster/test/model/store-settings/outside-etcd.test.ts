// Tests the plan and the warnings for cloud-configs that name an etcd outside the cluster.
import { gzipSync } from 'node:zlib';
import { describe, expect, it } from 'vitest';
import type { ClusterPlan, ClusterSpec } from '../../../src/model/plan/cluster-plan.js';
import { listDifferences } from '../../../src/model/planner/differences.js';
import { loopbackWarnings } from '../../../src/model/planner/loopback-warnings.js';
import { makePlan, planAddedNode } from '../../../src/model/planner/plan.js';
import { withCloudConfigs } from '../../../src/model/planner/reload.js';
import { formatUpCommand, planToSpec } from '../../../src/model/planner/up-command.js';
import {
  findLocalEtcd,
  keptAddressWarnings,
} from '../../../src/model/store-settings/outside-etcd.js';
import { storeVariables } from '../../../src/model/store-settings/store-settings.js';
import { dryRunRole } from '../../../src/nodes/dry-run/role.js';

const url = 'http://192.0.2.10:2379';
const toFile = (yaml: string) => ({ file: 'a.yaml', text: `#cloud-config\n${yaml}\n` });
const section = (name: string, ...lines: readonly string[]): string =>
  ['coreos:', `  ${name}:`, ...lines.map((line) => `    ${line}`)].join('\n');
/** The first of `lines` is line 7. */
const unit = (...lines: readonly string[]): string =>
  section(
    'units',
    '- name: a.service',
    '  content: |',
    ...['[Service]', ...lines].map((line) => `    ${line}`),
  );
/** The content is on line 5. */
const file = (path: string, content: string, encoding = "''"): string =>
  `write_files:\n  - path: ${path}\n    content: |\n      ${content}\n    encoding: ${encoding}`;
const fleetYaml = section('fleet', `etcd_servers: ${url}`);

function createPlan(workerYaml: string, overrides: Partial<ClusterSpec> = {}) {
  const spec = {
    name: 'x',
    central: 3,
    workers: 1,
    ignoreUnknown: false,
    ...overrides,
    cloudConfigs: { worker: toFile(workerYaml), ...overrides.cloudConfigs },
  };
  const { plan, warnings } = makePlan(spec, {
    number: 7,
    discoveryPort: 4000,
    token: 't',
    createdAt: '',
  });
  const texts = warnings.map(({ text }) => text).filter((text) => /this cluster/.test(text));
  return { spec, plan, worker: plan.nodes.at(-1)!, warnings: texts };
}

function asOlderPlan(plan: ClusterPlan): ClusterPlan {
  return JSON.parse(JSON.stringify({ ...plan, outsideEtcd: undefined })) as ClusterPlan;
}

describe('the warning about an outside etcd', () => {
  it('names the file, line, setting, address and the option that keeps it, once for all nodes', () => {
    expect(createPlan(fleetYaml, { workers: 2 }).warnings).toEqual([
      'a.yaml:4 fleet.etcd_servers names an etcd outside this cluster (192.0.2.10:2379): in units, ' +
        "Corral's fleetd uses this cluster instead. To keep the address, use --outside-etcd keep",
    ]);
  });

  const encoded = gzipSync(`FLANNELD_ETCD_ENDPOINTS=${url}`).toString('base64');
  it.each([
    ['4 flannel.etcd_endpoints', section('flannel', `etcd-endpoints: http://n1:2379, ${url}`)],
    ['4 locksmith.endpoint', section('locksmith', 'endpoint: https://root:secret@192.0.2.10:2379')],
    ['7 FLEET_ETCD_SERVERS', unit(`Environment="A=b" "FLEET_ETCD_SERVERS=${url}"`)],
    ['7 --etcd-endpoints', unit(`Environment=FLANNEL_OPTS=--etcd-endpoints=${url}`)],
    ['8 -etcd-endpoints', unit('ExecStart=/usr/bin/flanneld \\', `  -etcd-endpoints ${url}`)],
    ['7 --endpoint', unit(`ExecStart=/usr/bin/locksmithd --endpoint=${url}`)],
    ['7 -endpoint', unit(`ExecStart=/usr/bin/locksmithctl -endpoint ${url} unlock`)],
    ['7 --endpoint', unit(`ExecStart=/usr/bin/fleetctl --endpoint=${url} start a`)],
    ['7 --endpoints', unit(`ExecStart=/usr/bin/etcdctl --endpoints '${url}' set /a '{"b":1}'`)],
    ['7 -C', unit('ExecStart=/bin/sh -c "true; etcdctl -C 192.0.2.10:2379 ls"')],
    ['8 --peers', unit(`Environment=ETCD=${url}`, 'ExecStart=/usr/bin/etcdctl --peers=${ETCD} ls')],
    ['5 etcd_servers', file('/etc/fleet/fleet.conf', `etcd_servers=["http://n1:2379", "${url}"]`)],
    ['5 LOCKSMITHD_ENDPOINT', file('/etc/coreos/update.conf', `LOCKSMITHD_ENDPOINT="${url}"`)],
    ['5 ETCDCTL_PEERS', file('/etc/environment', `ETCDCTL_PEERS=${url}`)],
    ['3 FLANNELD_ETCD_ENDPOINTS', file('/etc/flannel/options.env', encoded, 'gzip+base64')],
  ])('is given for a.yaml:%s', (setting, yaml) => {
    expect(createPlan(yaml).warnings.map((text) => text.split('): ')[0])).toEqual([
      `a.yaml:${setting} names an etcd outside this cluster (192.0.2.10:2379`,
    ]);
  });

  it.each([
    section(
      'fleet',
      'etcd_servers: http://$private_ipv4:2379,http://localhost:4001,http://n2:2379',
    ),
    section('flannel', 'etcd_endpoints: http://127.7.0.3:2379,http://n1.corral:2379'),
    unit(`# ExecStart=/usr/bin/etcdctl --endpoints ${url} ls`, 'ExecStart=/bin/true'),
    unit(
      'ExecStart=/usr/bin/etcdctl --endpoints http://${COREOS_PRIVATE_IPV4}:2379,http://%H:2379 ls',
    ),
    unit(`ExecStart=/bin/sh -c "etcdctl get /a | tar -C data -x; /opt/app --endpoints ${url}"`),
    unit(
      'ExecStart=/usr/bin/etcdctl get /a',
      'ExecStop=/bin/sh -c "tar -C data -xf $(etcdctl get /a)"',
    ),
    unit('ExecStart=/usr/bin/fleetctl --endpoint=http://192.0.2.10:49153 list-units'),
  ])('is not given for %s', (yaml) => {
    expect(createPlan(yaml).warnings).toEqual([]);
  });

  it.each(['127.0.0.1:12379', '127.8.0.1:2379'])(
    'is given for %s only on a process node',
    (address) => {
      const yaml = section('fleet', `etcd_servers: http://${address}`);

      expect(createPlan(yaml).warnings).toEqual([expect.stringContaining(`(${address})`)]);
      expect(createPlan(yaml, { runtime: 'docker' }).warnings).toEqual([]);
    },
  );

  it('is given by `cloud-config plan`, and for a changed file', () => {
    const { plan, spec } = createPlan('coreos: {}');
    const cloudConfigs = { worker: toFile(fleetYaml) };
    const { warnings } = createPlan(fleetYaml);

    expect(withCloudConfigs(plan, { ...spec, cloudConfigs }).warnings).toEqual(warnings);
    expect(dryRunRole(cloudConfigs.worker, 'worker', 'docker').warnings).toEqual(warnings);
  });

  it('replaces the loopback warning only where the program maps the address to the node', () => {
    const { plan, worker } = createPlan(unit('ExecStart=/usr/bin/etcdctl -C 127.0.0.1:2379 ls'));

    expect(loopbackWarnings(plan, worker)).toEqual([]);
    expect(loopbackWarnings(asOlderPlan(plan), worker)).toHaveLength(1);
  });
});

describe('the replacement', () => {
  it("is the node's own etcd, or else the central nodes, also for an added node", () => {
    const { plan } = createPlan(fleetYaml, { central: 2 });

    expect(findLocalEtcd(plan, plan.nodes[1]!)?.endpoints).toEqual(['http://127.7.0.2:2379']);
    expect(findLocalEtcd(plan, planAddedNode(plan, 'worker'))?.endpoints).toEqual([
      'http://127.7.0.1:2379',
      'http://127.7.0.2:2379',
    ]);
  });
});

describe('the bootstrap of etcd2', () => {
  const outsideSettings = ['discovery: https://disco.test/6a28e078', 'discovery-srv: disco.test'];
  const bootstrapValues = (plan: ClusterPlan): string =>
    plan.nodes.flatMap((node) => [...(storeVariables(node)?.values() ?? [])]).join(' ');

  it.each(outsideSettings)('does not use %s, unless told to keep it', (setting) => {
    const cloudConfigs = { central: toFile(section('etcd2', setting)) };
    const workerYaml = section('etcd2', setting, 'proxy: on');

    const redirected = createPlan(workerYaml, { cloudConfigs });
    const kept = createPlan(workerYaml, { cloudConfigs, outsideEtcd: 'keep' });

    expect(bootstrapValues(redirected.plan)).not.toContain('disco.test');
    expect(redirected.warnings).toEqual([
      expect.stringMatching(
        /^a\.yaml:4 discovery.* \(disco\.test\): the nodes use .*--outside-etcd keep$/,
      ),
      expect.stringMatching(/^a\.yaml:4 discovery.* \(disco\.test\): the node connects to/),
    ]);
    expect(keptAddressWarnings(redirected.plan)).toEqual([]);
    expect(bootstrapValues(kept.plan).match(/disco\.test/g)).toHaveLength(4);
    expect([...kept.warnings, ...keptAddressWarnings(kept.plan)]).toEqual([]);
    expect(keptAddressWarnings(asOlderPlan(kept.plan))).toEqual([
      expect.stringContaining('a.yaml:4 etcd2 finds its peers through disco.test'),
    ]);
  });

  it.each([...outsideSettings, 'initial-cluster: a=http://disco.test:2380'])(
    'makes a worker with %s a proxy of a central node that bootstraps alone',
    (setting) => {
      const central = toFile(section('etcd2', 'initial-cluster: solo=http://$private_ipv4:2380'));

      const { plan, worker, warnings } = createPlan(section('etcd2', setting, 'proxy: on'), {
        central: 1,
        cloudConfigs: { central },
      });

      expect(plan.meeting).toEqual({ by: 'file' });
      expect(bootstrapValues(plan)).not.toContain('disco.test');
      expect(worker.store?.['ETCD_INITIAL_CLUSTER']).toContain('n1=http://127.7.0.1:2380');
      expect(warnings).toEqual([expect.stringMatching(/^a\.yaml:4 .*\(disco\.test\)/)]);
    },
  );
});

describe('outsideEtcd: keep', () => {
  it('neither redirects nor warns, and is part of suggested commands', () => {
    const { plan, worker, warnings } = createPlan(fleetYaml, { outsideEtcd: 'keep' });

    expect([findLocalEtcd(plan, worker), warnings]).toEqual([undefined, []]);
    expect(formatUpCommand(planToSpec(plan))).toContain(' --outside-etcd keep ');
  });
});

describe('a cluster from an older version', () => {
  const created = createPlan(fleetYaml);
  const { spec, worker } = created;
  const plan = asOlderPlan(created.plan);
  const redirectSpec = { ...spec, outsideEtcd: 'redirect' } as const;

  it('keeps its addresses with a warning, and does not differ from its spec', () => {
    const started = withCloudConfigs(plan, spec).plan;

    expect(listDifferences(spec, plan)).toEqual([]);
    expect(findLocalEtcd(started, worker)).toBeUndefined();
    expect(keptAddressWarnings(started)).toEqual([
      expect.stringMatching(
        /^a\.yaml:4 fleet\.etcd_servers .*: fleetd is not redirected.* corral stop x && corral up x --outside-etcd redirect$/,
      ),
    ]);
  });

  it('redirects them from its next start, on request', () => {
    expect(listDifferences(redirectSpec, plan)).toEqual(['outside etcd: keep -> redirect']);
    expect(listDifferences(redirectSpec, plan, false)).toEqual([]);
    expect(withCloudConfigs(plan, redirectSpec)).toEqual({
      plan: created.plan,
      warnings: created.warnings,
    });
  });

  it('must be recreated for that if its containers have the old programs', () => {
    expect(listDifferences(redirectSpec, { ...plan, runtime: 'docker' }, false)).toHaveLength(1);
  });
});
