// Managing a node's units through its control socket.
import { readFileSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { sendCall } from '@corral/kit';
import type { CallCodec } from '@corral/kit';
import { FakeUnits, managerContractTests } from '@corral/units/testing';
import { describe, expect, it } from 'vitest';
import { createCallCodec } from '../../src/control/wire-format.js';
import { createControlClient, localUnitManager } from '../../src/control/open-control.js';
import { serveControl } from '../../src/control/serve-control.js';
import type { UnitManager } from '../../src/manager/unit-manager.js';
import { createTestNode, waitUntil } from '../test-node.js';

/**
 * Serves a test node's control socket. The path deliberately exceeds the length limit for Unix
 * sockets, as it can under a long home directory.
 */
async function serveTestNode(units?: UnitManager) {
  const node = createTestNode();
  const socket = join(node.path, 'long'.repeat(30), 'units', 'socket');
  const server = await serveControl(
    units === undefined ? node.control : { ...node.control, units },
    socket,
  );
  const disposeNode = node[Symbol.asyncDispose].bind(node);
  return Object.assign(node, {
    socket,
    control: createControlClient(socket),
    async [Symbol.asyncDispose]() {
      await server.close();
      await disposeNode();
    },
  });
}

describe('control socket', () => {
  it.each(managerContractTests)('$name', async ({ check }) => {
    await using node = await serveTestNode();

    await check(localUnitManager({ CORRAL_UNITS: node.socket }));
  });

  it('reboots and turns off the node', async () => {
    await using node = await serveTestNode();

    await node.control.power.reboot();
    await node.control.power.turnOff();

    expect(node.powerRequests).toEqual(['reboot', 'turn off']);
  });

  it('keeps the socket in a directory that only its owner can access', async () => {
    await using node = await serveTestNode();

    expect(statSync(dirname(node.socket)).mode & 0o777).toBe(0o700);
  });

  it('sends only the latest state of each unit to a slow reader', async () => {
    const units = new FakeUnits();
    await using node = await serveTestNode(units);
    const received: string[] = [];
    const unsubscribe = node.control.units.onChange(({ subState }) => received.push(subState));
    units.set('a.service', { subState: 'first' });
    await waitUntil('the first state', () => received.includes('first'));

    // All changes happen in one event-loop iteration, so the client cannot read in between.
    for (let i = 0; i < 20_000; i += 1) units.set('a.service', { subState: `state ${i}` });
    units.set('a.service', { subState: 'last' });
    await waitUntil('the last state', () => received.includes('last'));
    unsubscribe();

    expect(received.length).toBeLessThan(10_000);
  });

  it('fails with E_UNIT_MANAGER if the supervisor is unreachable', async () => {
    const node = await serveTestNode();
    const { units } = node.control;
    await node[Symbol.asyncDispose]();

    await expect(units.states()).rejects.toMatchObject({
      code: 'E_UNIT_MANAGER',
      message: expect.stringContaining('cannot reach the unit supervisor') as string,
    });
    expect(units.onChange(() => undefined)).not.toThrow();
  });

  it('rejects a pending call when the node goes down', async () => {
    let wasCalled = false;
    const units = Object.assign(new FakeUnits(), {
      command: () => {
        wasCalled = true;
        return new Promise<string>(() => undefined);
      },
    });
    const node = await serveTestNode(units);

    const start = node.control.units.command('start', 'a.service');
    const rejection = expect(start).rejects.toMatchObject({ code: 'E_UNIT_MANAGER' });
    await waitUntil('the request', () => wasCalled);
    await node[Symbol.asyncDispose]();

    await rejection;
  });

  it.each([
    ['an unknown method', 'constructor', {}, 'no call constructor'],
    [
      'a missing argument',
      'start',
      {},
      `"unit" in the node's call "start" must be a string, but got nothing`,
    ],
    [
      'a unit name that is not a string',
      'start',
      { unit: ['a.service'] },
      'must be a string, but got ["a.service"]',
    ],
    [
      'an offset that is not an integer',
      'read-log',
      { unit: 'a.service', from: 0.5 },
      `"from" in the node's call "read-log" must be a whole number`,
    ],
    [
      'a path as the unit name',
      'read-log',
      { unit: '../a.service', from: 0 },
      'is not a valid unit name',
    ],
  ])('rejects a request with %s', async (_label, method, params, message) => {
    await using node = await serveTestNode();

    const call = sendCall(node.socket, () => ({ method, params }), {
      form: createCallCodec(method),
    });
    await expect(call).rejects.toThrow(message);
  });

  it.each([
    ['file-state', ['a.service'], { value: 'static' }],
    ['file-state', ['b.service'], {}],
    ['enable', ['a.service', 'runtime'], { value: [] }],
    ['states', [], { value: [] }],
    [
      'start',
      ['b.service'],
      { error: { code: 'E_UNIT_START', message: 'Unit b.service not found.' } },
    ],
  ])('keeps the wire format compatible: %s %j returns %j', async (call, args, expected) => {
    await using node = await serveTestNode();
    node.writeUnit('a.service', '[Service]\nExecStart=/a\n');
    const form: CallCodec = {
      ...createCallCodec(),
      writeCall: () => ({ call, words: args }),
      readLine: (json) => ({ kind: 'result', result: json }),
    };

    const response = sendCall(node.socket, () => ({ method: call, params: {} }), { form });
    expect(await response).toEqual(expected);
  });
});

describe('unit files over the control socket', () => {
  const text = '[Service]\nExecStart=/a\n[Install]\nWantedBy=multi-user.target\n';
  const wantsLink = '/systemd/system/multi-user.target.wants/a.service';
  const source = '/etc/systemd/system/a.service';

  it('enables and disables a unit, and reports only the links that changed', async () => {
    await using node = await serveTestNode();
    const { files } = node.control;
    node.writeUnit('a.service', text);
    const persistence = { runtime: false };

    expect(await files.stateOf('a.service')).toBe('disabled');
    expect(await files.enable('a.service', persistence)).toEqual([
      { link: `/etc${wantsLink}`, target: source },
    ]);
    expect(await files.enable('a.service', persistence)).toEqual([]);
    expect(await files.stateOf('a.service')).toBe('enabled');
    expect(await files.disable('a.service', persistence)).toEqual([{ link: `/etc${wantsLink}` }]);
    expect(await files.enable('a.service', { runtime: true })).toHaveLength(1);
    expect(await files.stateOf('a.service')).toBe('enabled-runtime');
  });

  it('masks and unmasks a unit, but never overwrites an existing unit file', async () => {
    await using node = await serveTestNode();
    const { files } = node.control;
    node.writeUnit('a.service', text);
    const link = '/etc/systemd/system/b.service';

    await expect(files.mask('a.service', { runtime: false })).rejects.toMatchObject({
      code: 'E_UNIT_FILE',
      message: `File ${source} already exists.`,
    });
    expect(await files.mask('b.service', { runtime: false })).toEqual([
      { link, target: '/dev/null' },
    ]);
    expect(await files.list()).toEqual([
      { name: 'a.service', state: 'disabled' },
      { name: 'b.service', state: 'masked' },
    ]);
    expect(await files.unmask('b.service', { runtime: false })).toEqual([{ link }]);
    expect(await files.unmask('a.service', { runtime: false })).toEqual([]);
    expect(await files.stateOf('b.service')).toBeUndefined();
    expect(readFileSync(join(node.path, source), 'utf8')).toBe(text);
  });

  it("returns a unit's text with its drop-ins", async () => {
    await using node = await serveTestNode();
    node.writeUnit('a@.service', text);
    node.writeFile('run/systemd/system/a@1.service.d/10.conf', '[Service]\nNice=1\n');

    expect(await node.control.files.textsOf('a@1.service')).toEqual([
      { path: '/etc/systemd/system/a@.service', text },
      { path: '/run/systemd/system/a@1.service.d/10.conf', text: '[Service]\nNice=1\n' },
    ]);
    expect(await node.control.files.textsOf('b.service')).toEqual([]);
  });
});

describe('logs over the control socket', () => {
  it('reads from a positive or negative offset, and restarts at 0 for an offset past the end', async () => {
    await using node = await serveTestNode();
    node.writeFile('logs/a.service.log', 'one\ntwo\n');
    const { logs } = node.control;
    const read = async (from: number) => {
      const chunk = await logs.read('a.service', from);
      return [chunk.from, Buffer.from(chunk.bytes, 'base64').toString(), chunk.size];
    };

    expect(await logs.names()).toEqual(['a.service']);
    expect(await read(0)).toEqual([0, 'one\ntwo\n', 8]);
    expect(await read(-4)).toEqual([4, 'two\n', 8]);
    expect(await read(-100)).toEqual([0, 'one\ntwo\n', 8]);
    expect(await read(8)).toEqual([8, '', 8]);
    expect(await read(9)).toEqual([0, 'one\ntwo\n', 8]);
    expect(await logs.read('b.service', 0)).toEqual({ from: 0, bytes: '', size: 0 });
  });
});
