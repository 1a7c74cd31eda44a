// Tests the daemon's relays between debuggers and inspectors, with an inspector that echoes its input.
import { once } from 'node:events';
import { connect } from 'node:net';
import type { Socket } from 'node:net';
import { ManualClock } from '@corral/kit/testing';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { InspectorRelays } from '../../../src/daemon/dev/inspector-relays.js';
import type { InspectorAccess } from '../../../src/model/runtime/runtime.js';

const echoInspector: InspectorAccess = {
  host: '127.0.0.1',
  async forward(input, output) {
    for await (const chunk of input) {
      if (String(chunk).startsWith('GET')) output.end('HTTP/1.0 200 OK\r\n\r\n"ws://inspector"');
      else output.write(chunk);
    }
  },
};

async function createFixture() {
  const clock = new ManualClock();
  const relays = new InspectorRelays(clock);
  onTestFinished(() => relays.close());
  await relays.update(new Map(['n1', 'n2'].map((node) => [node, echoInspector])));
  const { address } = await relays.describe('n1');
  const attach = (): Socket => connect(Number(address.split(':')[1]), '127.0.0.1');
  return { clock, relays, address, attach };
}

async function echo(socket: Socket, ...chunks: readonly string[]): Promise<void> {
  for (const chunk of chunks) {
    socket.write(chunk);
    await once(socket, 'data');
  }
}

describe('InspectorRelays', () => {
  it('gives each node its own port, which stays the same when another node leaves', async () => {
    const { relays, address } = await createFixture();
    const second = await relays.describe('n2');

    await relays.update(new Map([['n2', echoInspector]]));

    expect(second.address).not.toBe(address);
    expect(await relays.describe('n2')).toEqual(second);
    await expect(relays.describe('n1')).rejects.toThrow('its inspector does not respond');
  });

  it('warns about a node that is down, and fails only if no inspector responds', async () => {
    const { relays } = await createFixture();
    const warnings: string[] = [];
    const warn = (text: string): void => void warnings.push(text);

    expect(await relays.describeAll(['n3', 'n1'], warn)).toMatchObject([{ node: 'n1' }]);
    await expect(relays.describeAll(['n3'], warn)).rejects.toThrow('does not respond');
    expect(warnings).toEqual(['n3 has the code, but its inspector does not respond']);
  });

  it('waits for a service that opens its inspector only after it counts as started', async () => {
    const { clock, relays } = await createFixture();
    const forward = vi.fn<InspectorAccess['forward']>((...args) => echoInspector.forward(...args));
    forward.mockRejectedValueOnce(new Error('refused')).mockRejectedValueOnce(new Error('refused'));
    await relays.update(new Map([['fleet.service on n1', { ...echoInspector, forward }]]));
    let outcome: string | undefined;

    void relays
      .describe('n1', 'fleet.service')
      .then(({ url }) => url, String)
      .then((text) => (outcome = text));
    await expect
      .poll(() => clock.advance(50).then(() => outcome), { timeout: 10_000 })
      .toBeDefined();

    expect(outcome).toBe('ws://inspector');
  });

  it('counts a node as paused from a split event until a second after it resumes', async () => {
    const { clock, relays, attach } = await createFixture();
    const socket = attach();

    await echo(socket, '{"method":"Debug', 'ger.paused","params":{}}');
    await clock.advance(5_000);
    const atBreakpoint = relays.listPaused();
    await echo(socket, '{"method":"Debugger.resumed","params":{}}');
    const whileStepping = relays.listPaused();
    await clock.advance(1_000);

    expect([atBreakpoint, whileStepping, relays.listPaused()]).toEqual([['n1'], ['n1'], []]);
  });

  it('disconnects only the debuggers that pause their program before or during whileResumed', async () => {
    const { relays, attach } = await createFixture();
    const pauseEvent = '{"method":"Debugger.paused"}';
    const [early, late, idle] = [attach(), attach(), attach()];
    await echo(early, pauseEvent);
    const warnings: string[] = [];

    const paused = await relays.whileResumed(
      async () => {
        await once(early.resume(), 'close');
        late.resume().write(pauseEvent);
        await once(late, 'close');
        return relays.listPaused();
      },
      (text) => warnings.push(text),
    );
    await echo(idle, pauseEvent);

    expect([paused, relays.listPaused()]).toEqual([[], ['n1']]);
    expect(warnings).toEqual(Array(2).fill('n1 was paused: its debugger has been disconnected'));
  });

  it('disconnects and rejects debuggers only while their node is being stopped', async () => {
    const { relays, attach } = await createFixture();
    const socket = attach();
    await echo(socket, 'before');

    await relays.whileDetached('n1', () =>
      Promise.all([socket, attach()].map((client) => once(client.resume(), 'close'))),
    );

    await expect(echo(attach(), 'after')).resolves.toBeUndefined();
  });
});
