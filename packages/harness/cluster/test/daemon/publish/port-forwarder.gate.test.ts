import { Server, Socket } from 'node:net';
import type { ListenOptions } from 'node:net';
import { seededPrng, systemClock } from '@corral/kit';
import { freePort } from '@corral/kit/testing';
import { expect, it, onTestFinished, vi } from 'vitest';
import { PortForwarder, healthyPortRules } from '../../../src/daemon/publish/port-forwarder.js';
import { healthyLinkRule } from '../../../src/model/runtime/runtime.js';

/** Cuts a published port. The first attempt to listen on ::1 fails with `code`. Returns the attempts' hosts. */
async function cutWithIpv6Error(code: string): Promise<readonly (string | undefined)[]> {
  const forwarder = new PortForwarder({
    hostPort: await freePort(),
    connect: () => new Socket(),
    admit: () => true,
    clock: systemClock,
    prng: seededPrng(1),
  });
  onTestFinished(() => forwarder.close());
  const hosts: (string | undefined)[] = [];
  const listen = Reflect.get(Server.prototype, 'listen');
  const spy = vi.spyOn(Server.prototype, 'listen').mockImplementation(function (
    this: Server,
    options: ListenOptions,
  ) {
    const fails = options.host === '::1' && !hosts.includes('::1');
    hosts.push(options.host);
    if (!fails) return listen.call(this, options);
    process.nextTick(() => this.emit('error', Object.assign(new Error(code), { code })));
    return this;
  });
  onTestFinished(() => spy.mockRestore());

  await forwarder.setState(true, {
    ...healthyPortRules,
    toNode: { ...healthyLinkRule, cut: true },
  });
  return hosts;
}

it('listens on both addresses of localhost again if one is released late', async () => {
  expect(await cutWithIpv6Error('EADDRINUSE')).toEqual(['127.0.0.1', '::1', '127.0.0.1', '::1']);
});

it('cuts only the IPv4 address on a machine without IPv6', async () => {
  expect(await cutWithIpv6Error('EADDRNOTAVAIL')).toEqual(['127.0.0.1', '::1']);
});

it('does not skip the IPv6 address after another error', async () => {
  await expect(cutWithIpv6Error('ENOBUFS')).rejects.toThrow('ENOBUFS');
});
