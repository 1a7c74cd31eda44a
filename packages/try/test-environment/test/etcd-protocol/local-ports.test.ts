// Tests the localhost ports that `corral try` binds, and releases when a test suite starts its own
// etcd.
import { Listener, localhostAddresses } from '@corral/kit';
import { findFreePort } from '@corral/fault-proxy';
import type { FaultProxy } from '@corral/fault-proxy';
import { expect, it, onTestFinished } from 'vitest';
import { chooseAddresses } from '../../src/protocols/etcd/addresses.js';
import { LocalPorts } from '../../src/protocols/etcd/local-ports.js';

it('rebinds a suspended port only on LocalPorts.reopen, not when an outage ends', async () => {
  const port = await findFreePort();
  const ports = await LocalPorts.bind([port]);
  onTestFinished(() => ports.close());
  const listeners: Listener[] = [];
  ports.forwardTo({
    serve: (listener: Listener) => void listeners.push(listener),
  } as unknown as FaultProxy);

  ports.suspend(port);
  await listeners[0]!.reopen();
  const suiteListener = await Listener.open(localhostAddresses(port));
  expect(await ports.isFree(port)).toBe(false);
  suiteListener.close();
  await ports.reopen();

  expect(listeners).toHaveLength(2);
  await expect(Listener.open(localhostAddresses(port))).rejects.toThrow('EADDRINUSE');
});

it('rejects the `{host}` placeholder without a port, because the tests might reach another etcd', async () => {
  await expect(chooseAddresses({ env: ['ETCD_HOST={host}'] })).rejects.toThrow('--port 2379');
});

it('does not recommend `corral up` for a port that is in use', async () => {
  const port = await findFreePort();
  const otherListener = await Listener.open(localhostAddresses(port));
  onTestFinished(() => otherListener.close());

  await expect(LocalPorts.bind([port])).rejects.toMatchObject({
    code: 'E_PORT_TAKEN',
    suggestions: [{ temporary: 'use another port with --port' }],
  });
});
