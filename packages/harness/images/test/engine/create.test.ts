// Tests that create options stay out of the request URL, which is logged and has a length limit.
import { expect, it } from 'vitest';
import { createContainer, createNetwork } from '../../src/engine/create.js';
import { FakeEngine } from '../fake-engine.js';

const secretLabels = { 'io.corral.node-plan': 'passwd: $6$salt' };

it('creates a container with only its name in the URL', async () => {
  await using fake = await FakeEngine.start({
    'POST /containers/create': { status: 201, json: { Id: 'c1' } },
  });

  const container = await createContainer(fake.engine, {
    name: 'n1',
    Image: 'i',
    Labels: secretLabels,
  });

  expect(container.id).toBe('c1');
  expect(fake.requests[0]!.query).toEqual({ name: 'n1' });
  expect(JSON.parse(fake.requests[0]!.body.toString())).toEqual({
    Image: 'i',
    Labels: secretLabels,
  });
});

it('creates a network with all options in the body', async () => {
  await using fake = await FakeEngine.start({
    'POST /networks/create': { status: 201, json: { Id: 'w1' } },
  });

  const network = await createNetwork(fake.engine, { Name: 'x', Labels: secretLabels });

  expect(network.id).toBe('w1');
  expect(fake.requests[0]!.query).toEqual({});
  expect(JSON.parse(fake.requests[0]!.body.toString())).toEqual({
    Name: 'x',
    Labels: secretLabels,
  });
});
