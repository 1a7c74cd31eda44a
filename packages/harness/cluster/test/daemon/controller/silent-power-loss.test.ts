// Tests for how long a power loss makes the relays hold back the closes of a node's connections.
import { expect, it } from 'vitest';
import { createFaultFixture } from '../../support/fault-fixture.js';

async function createFixture() {
  const fixture = await createFaultFixture();
  /** The held nodes, each with the state that it had when the relays were told. */
  const held = new Map<string, string>();
  const holdCloses = (node: string, isHeld: boolean): Promise<void> => {
    if (isHeld) held.set(node, fixture.node(node).state);
    else held.delete(node);
    return Promise.resolve();
  };
  Object.assign(fixture.runtime, { holdCloses });
  const cutPower = (node: string) => fixture.controller.inject({ kind: 'power-loss', node }, 0);
  return { ...fixture, held, cutPower };
}

it('holds the closes from before the kill until the node is healed', async () => {
  const { controller, held, cutPower } = await createFixture();

  await cutPower('n1,n2');
  await controller.heal({ node: 'n1' });

  expect([...held]).toEqual([['n2', 'running']]);
});

it('holds them for 10 s after the latest power loss', async () => {
  const { controller, clock, held, cutPower } = await createFixture();
  await cutPower('n1');
  await controller.heal({});
  await clock.advance(5_000);
  await cutPower('n1');

  await clock.advance(9_999);
  expect(held.size).toBe(1);
  await clock.advance(1);
  expect(held.size).toBe(0);
});

it('does not hold them in a kill, or after a power loss that has failed', async () => {
  const { controller, node, held, cutPower } = await createFixture();
  node('n2').kill = () => Promise.reject(new Error('Docker is down'));

  await controller.inject({ kind: 'kill', node: 'n1' }, 0);
  await expect(cutPower('n2')).rejects.toThrow('Docker is down');

  expect(held.size).toBe(0);
});
