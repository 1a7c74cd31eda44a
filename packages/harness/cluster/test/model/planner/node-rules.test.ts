import { realpathSync } from 'node:fs';
import { homedir } from 'node:os';
import { describe, expect, it } from 'vitest';
import type { ClusterPlan, ClusterSpec } from '../../../src/model/plan/cluster-plan.js';
import { listDifferences } from '../../../src/model/planner/differences.js';
import { withAddedRules } from '../../../src/model/planner/node-rules.js';
import { makePlan } from '../../../src/model/planner/plan.js';
import { withCloudConfigs } from '../../../src/model/planner/reload.js';
import { formatUpCommand, planToSpec } from '../../../src/model/planner/up-command.js';

const spec = { name: 'demo', central: 1, workers: 2, cloudConfigs: {}, ignoreUnknown: false };
const allocation = { number: 7, discoveryPort: 4000, token: 'tok', createdAt: '' };
const createPlan = (overrides: Partial<ClusterSpec>): ClusterPlan =>
  makePlan({ ...spec, ...overrides }, allocation).plan;

describe('the ports, mounts and images of a new cluster', () => {
  it('become rules', () => {
    const plan = createPlan({
      runtime: 'docker',
      publish: ['81', 'central=8080:80'],
      mount: ['worker=.:/opt/app/:rw'],
      loadImage: ['w2=app:dev'],
    });

    expect(plan).toMatchObject({
      publish: [{ port: 81 }, { target: 'n1', hostPort: 8080, port: 80 }],
      mount: [{ target: 'worker', source: realpathSync('.'), path: '/opt/app', isWritable: true }],
      loadImage: [{ target: 'w2', image: 'app:dev' }],
    });
  });

  it.each([
    ['w1=8080:80/tcp', 'w1=8080:80'],
    ['w1=127.0.0.1:8080:80', 'w1=8080:80'],
    ['127.0.0.1::80/tcp', '80'],
  ])("accept Docker's %s for %s", (spelling, plain) => {
    expect(createPlan({ publish: [spelling] })).toEqual(createPlan({ publish: [plain] }));
  });

  it('expand ~ in the source of a mount', () => {
    expect(createPlan({ mount: ['w1=~/.:/app'] }).mount).toMatchObject([
      { source: realpathSync(homedir()) },
    ]);
  });

  it.each<[Partial<ClusterSpec>, string]>([
    [{ publish: ['w3=80'] }, 'has no node w3'],
    [{ publish: ['workers=80'] }, 'not a role or a node'],
    [{ publish: ['53/udp'] }, 'expected'],
    [{ publish: ['w1=0.0.0.0:8080:80'] }, 'expected'],
    [{ publish: ['w1=127.0.0.1:80'] }, 'expected'],
    [{ mount: ['~other:/app'] }, '/~other does not exist'],
    [{ publish: ['w1=0:80'] }, 'between 1 and 65535'],
    [{ publish: ['worker=8080:80'] }, 'needs a single node'],
    [{ publish: ['80', '80'] }, 'specified twice'],
    [{ publish: ['w1=8080:80', 'w2=8080:80'] }, 'already used by --publish w1=8080:80'],
    [{ publish: ['w1=8080:80'], ports: [8080] }, 'already used by --port'],
    [{ publish: ['80'], isBare: true, workers: 0 }, 'run no units'],
    [{ mount: ['missing:/app'] }, 'does not exist'],
    [{ mount: ['.:app'] }, 'expected'],
    [{ mount: ['.:/app/..'] }, 'root directory'],
    [{ mount: ['worker=.:/app', 'w1=..:/app'] }, 'already mounted'],
    [{ loadImage: ['app'] }, 'needs container nodes'],
  ])('are rejected for %j', (overrides, message) => {
    expect(() => createPlan(overrides)).toThrow(message);
  });
});

describe('an existing cluster', () => {
  const rules = { publish: ['w1=8080:80', 'w2=81'], mount: ['.:/app'] };
  const plan = createPlan(rules);

  it('is unchanged by its own rules', () => {
    expect(withAddedRules(plan, { ...spec, ...rules })).toEqual(plan);
    expect(listDifferences({ ...spec, ...rules }, plan)).toEqual([]);
  });

  it('gains ports at its next start', () => {
    expect(withCloudConfigs(plan, { ...spec, publish: ['82'] }).plan.publish).toHaveLength(3);
  });

  it('moves a host port to another node, but not to etcd', () => {
    const moved = withAddedRules(plan, { ...spec, publish: ['w2=8080:90'] });

    expect(moved.publish).toEqual([
      { target: 'w2', hostPort: 8080, port: 90 },
      { target: 'w2', port: 81 },
    ]);
    expect(() => withAddedRules(plan, { ...spec, ports: [8080] })).toThrow('used by --port');
  });

  it('differs if other mounts are requested, but not if none are', () => {
    expect(listDifferences({ ...spec, mount: ['.:/app:rw'] }, plan, false)).toHaveLength(1);
    expect(listDifferences(spec, plan)).toEqual([]);
  });

  it('is recreated with the rules of its remaining nodes', () => {
    const nodes = plan.nodes.filter(({ name }) => name !== 'w1');

    expect(formatUpCommand(planToSpec({ ...plan, nodes }))).toMatch(/:\/app'? --publish w1=81$/);
  });
});
