// Starts an etcd cluster in a single container with testcontainers, and kills its leader.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Etcd3 } from 'etcd3';
import { GenericContainer, Wait } from 'testcontainers';

let container;
let etcd;
const url = (port) => `http://${container.getHost()}:${container.getMappedPort(port)}`;

before(async () => {
  container = await new GenericContainer('corral/cluster')
    .withExposedPorts(2379, 22379, 32379, 8080)
    .withEnvironment({ CORRAL_TOKEN: 'secret' })
    .withWaitStrategy(Wait.forHealthCheck())
    .start();
  etcd = new Etcd3({ hosts: [2379, 22379, 32379].map(url) });
});

after(async () => {
  etcd?.close();
  await container?.stop();
});

test('writes succeed after the leader is killed', async () => {
  const response = await fetch(`${url(8080)}/secret/api/v1/faults`, {
    method: 'POST',
    headers: { 'Content-Type': 'application/json' },
    body: JSON.stringify({ spec: { kind: 'kill', node: 'leader' } }),
  });
  assert.equal(response.status, 200);

  // Retry, because requests can fail until a new leader is elected, as with the real etcd.
  let isWritten = false;
  while (!isWritten) {
    isWritten = await etcd
      .put('greeting')
      .value('hello')
      .then(
        () => true,
        () => false,
      );
  }

  assert.equal(await etcd.get('greeting').string(), 'hello');
});
