// Tests the `ip-change` fault through the controller, on the in-memory runtime.
import { expect, it } from 'vitest';
import type { ComposeContainer } from '../../../src/model/plan/compose-plan.js';
import { createFaultFixture } from '../../support/fault-fixture.js';
import { testPlan } from '../../support/plan.js';

async function createProject(workers = 2) {
  const worker = { file: 'worker.yaml', text: '#cloud-config\n' };
  const plan = testPlan({ runtime: 'docker', workers, cloudConfigs: { worker } });
  const compose = { unit: 'a.service', dependsOn: [] } as unknown as ComposeContainer;
  const nodes = plan.nodes.map((node) => (node.role === 'worker' ? { ...node, compose } : node));
  const { controller, runtime } = await createFaultFixture({ ...plan, nodes });
  return {
    controller,
    changeIp: (node: string) => controller.inject({ kind: 'ip-change', node }, 0),
    listAddresses: () => controller.nodes.plan.nodes.map(({ address }) => address),
    getNode: (name: string) => runtime.nodes.get(name)!,
  };
}

it('starts the nodes with new addresses, which outlast the healing and a crash', async () => {
  const { controller, changeIp, listAddresses, getNode } = await createProject();

  await changeIp('w1,w2');
  await controller.heal({});
  await controller.inject({ kind: 'kill', node: 'w1' }, 0);
  await controller.heal({});

  expect(listAddresses()).toEqual(['10.212.14.1', '10.212.14.100', '10.212.14.99']);
  expect(getNode('w1')).toMatchObject({ state: 'running', plan: { address: '10.212.14.100' } });
});

it('gives an address out again only after all others, and never while a node has it', async () => {
  const { changeIp, listAddresses } = await createProject();
  await changeIp('w2');
  const addresses: (string | undefined)[] = [];

  for (let i = 0; i < 100; i += 1)
    addresses.push(await changeIp('w1').then(() => listAddresses()[1]));

  expect(new Set(addresses.slice(0, 89)).size).toBe(89);
  expect(addresses).not.toContain(listAddresses()[2]);
});

it('rejects a node without a Compose container before it kills any node', async () => {
  const { changeIp, getNode } = await createProject();

  await expect(changeIp('w1,n1')).rejects.toThrow('n1 runs no container of a Compose project');

  expect(getNode('w1').state).toBe('running');
});

it('rejects more nodes than there are unused addresses', async () => {
  const { changeIp } = await createProject(91);
  const names = Array.from({ length: 91 }, (_, i) => `w${i + 1}`);

  await expect(changeIp(names.join())).rejects.toThrow('only 90 unused addresses');
});
