// Tests how the plan of a container cluster depends on the Docker daemon, using a fake one.
import { release } from 'node:os';
import type { Engine } from '@corral/images/engine';
import type { EngineInfo } from '@corral/images';
import { silentLogger, systemClock } from '@corral/kit';
import { describe, expect, it } from 'vitest';
import type { ClusterPlan } from '../../../src/model/plan/cluster-plan.js';
import { candidateClusterNumbers, planAddedNode } from '../../../src/model/planner/plan.js';
import { ClusterState } from '../../../src/model/state/cluster-state.js';
import { chooseDockerPlan } from '../../../src/nodes/docker/choose-plan.js';
import { DockerRuntime } from '../../../src/nodes/docker/runtime.js';
import { testPlan } from '../../support/plan.js';
import { createTempDir } from '../../support/temp-dir.js';

const systemDaemon = {
  DockerRootDir: '/var/lib/docker',
  OperatingSystem: 'Ubuntu 24.04.1 LTS',
  KernelVersion: release(),
  SecurityOptions: ['name=apparmor', 'name=seccomp,profile=builtin'],
};
const rootless = { SecurityOptions: ['name=seccomp,profile=builtin', 'name=rootless'] };

function createEngine(info: Partial<EngineInfo>): Engine {
  const docker = {
    info: () => Promise.resolve({ ...systemDaemon, ...info }),
    listNetworks: () => Promise.resolve([]),
    listContainers: () => Promise.resolve([]),
  };
  return { docker, address: 'unix:///docker.sock' } as unknown as Engine;
}

async function choosePlan(info: Partial<EngineInfo>): Promise<ClusterPlan> {
  const spec = { name: 'x', central: 1, workers: 0, cloudConfigs: {}, ignoreUnknown: false };
  const engine = createEngine(info);
  return (await chooseDockerPlan(engine, createTempDir(), { ...spec, runtime: 'docker' }, [])).plan;
}

function createRuntime(plan: ClusterPlan, home: string): DockerRuntime {
  return new DockerRuntime({
    engine: createEngine(rootless),
    key: { home, name: plan.name },
    plan,
    clusterDir: home,
    isNew: false,
    clock: systemClock,
    logger: silentLogger,
  });
}

describe('a container cluster on Linux', () => {
  it.for([
    ["the system's daemon", {}, { hasProxyPorts: false, isInVm: false }],
    ['rootless Docker', rootless, { hasProxyPorts: true, isInVm: false }],
    [
      "Docker Desktop on WSL2, which shares the host's kernel",
      { OperatingSystem: 'Docker Desktop' },
      { hasProxyPorts: true, isInVm: true },
    ],
    [
      'Rancher Desktop on WSL2',
      { OperatingSystem: 'Rancher Desktop WSL Distribution' },
      { hasProxyPorts: true, isInVm: true },
    ],
    [
      'a daemon with another kernel',
      { KernelVersion: '2.6.32-lima' },
      { hasProxyPorts: true, isInVm: true },
    ],
  ] as const)('is planned for %s', async ([, info, expected], { skip }) => {
    skip(process.platform !== 'linux', 'elsewhere, every daemon runs in a virtual machine');

    const plan = await choosePlan(info);

    expect({
      hasProxyPorts: plan.nodes[0]?.proxyPorts !== undefined,
      isInVm: plan.isEngineInVm === true,
    }).toEqual(expected);
  });

  it.for([
    ['that advertises its proxies', rootless, true],
    ['that an earlier release created', {}, false],
  ] as const)(
    'adds a node like the others to a rootless cluster %s',
    async ([, plannedFor, hasProxyPorts], { skip }) => {
      skip(process.platform !== 'linux', 'elsewhere, every daemon runs in a virtual machine');
      const plan = await choosePlan(plannedFor);
      const runtime = createRuntime(plan, createTempDir());

      const node = await runtime.allocate(planAddedNode(plan, 'central'));

      expect(node.proxyPorts !== undefined).toBe(hasProxyPorts);
    },
  );
});

it('gives an added node no port of a stopped cluster', async () => {
  const home = createTempDir();
  const plan = await choosePlan({});
  const allocate = async (): Promise<readonly number[]> => {
    const node = await createRuntime(plan, home).allocate(planAddedNode(plan, 'central'));
    return Object.values(node.published ?? {});
  };
  const [discoveryPort = 0] = await allocate();
  new ClusterState(home, 'stopped').createPlan(testPlan({ name: 'stopped' }, { discoveryPort }), 1);

  expect(await allocate()).not.toContain(discoveryPort);
});

describe('a plan after addresses were taken', () => {
  const home = '/nonexistent';
  async function chooseNumber(name: string, numbers: readonly number[]): Promise<number> {
    const spec = { name, central: 1, workers: 0, cloudConfigs: {}, ignoreUnknown: false };
    const taken = numbers.map((number) => ({ number }));
    const chosen = chooseDockerPlan(createEngine({}), home, { ...spec, runtime: 'docker' }, [], {
      taken,
    });
    return (await chosen).plan.number;
  }

  it('has none of their numbers', async () => {
    const others = candidateClusterNumbers('x').filter((number) => number !== 7);

    expect(await chooseNumber('x', others)).toBe(7);
  });

  it('differs between two clusters that have both given up the same number', async () => {
    const [number = 0] = candidateClusterNumbers(`${home}/a`);
    const rival = Array.from({ length: 5_000 }, (_, i) => `b${i}`).find(
      (name) => candidateClusterNumbers(`${home}/${name}`)[0] === number,
    );

    expect(await chooseNumber(rival!, [])).toBe(await chooseNumber('a', []));
    expect(await chooseNumber(rival!, [number])).not.toBe(await chooseNumber('a', [number]));
  });
});
