// Tests how the daemon validates and dispatches the parameters of RPC calls.
import { describe, expect, it } from 'vitest';
import { dispatchCall, parseCallName } from '../../../src/daemon/rpc/calls.js';
import type { CallHandlers } from '../../../src/daemon/rpc/calls.js';

const echoHandlers = new Proxy({} as CallHandlers, { get: () => (params: unknown) => params });
const context = { signal: new AbortController().signal, emit: () => true, onRead: () => undefined };

function send(method: string, params: Readonly<Record<string, unknown>>): Promise<unknown> {
  return dispatchCall(echoHandlers, parseCallName(method), params, context);
}

describe('daemon RPC dispatch', () => {
  it('passes only the declared parameters to the handler, with defaults', async () => {
    const fault = { kind: 'kill', node: 'n1' };

    expect(await send('act', { node: 'n1', action: 'stop', force: true })).toEqual({
      node: 'n1',
      action: 'stop',
    });
    expect(await send('inject', { spec: fault })).toEqual({ spec: fault, forMs: 0 });
    expect(await send('shutdown', { remove: true })).toEqual({ remove: true, orderly: false });
  });

  it("passes on the parameters that select a unit, a node's own file and an inspector", async () => {
    const spec = { kind: 'kill', node: 'n1', unit: 'app.service' };
    const nodeFile = { cloudConfig: { file: 'a.yaml', text: '' }, ignoreUnknown: true };
    const code = { component: 'kv-raft', codeFile: '/code', inspect: true, inspectBrk: true };

    expect(await send('inject', { spec })).toEqual({ spec, forMs: 0 });
    expect(await send('addNode', { role: 'worker', nodeFile })).toEqual({
      role: 'worker',
      nodeFile,
    });
    expect(await send('dev', code)).toEqual({ ...code, bootLater: [] });
  });

  it.each([
    ['act', { node: 'n1', action: 'explode' }, 'one of start stop restart reboot as "action"'],
    ['act', { action: 'stop' }, 'needs a string as "node" for act, but got null'],
    ['shutdown', { remove: 'no' }, 'needs true or false as "remove"'],
    ['inject', { spec: { kind: 'cut' } }, '"links" must be a list'],
    ['dev', { component: 'kv-raft', nodes: 'n1' }, 'a list of strings as "nodes"'],
    ['upgrade', {}, 'an object as "system"'],
  ])('rejects the `%s` call with parameters %j', async (method, params, message) => {
    await expect(send(method, params)).rejects.toThrow(message);
  });

  it('reports an unknown method as a version mismatch', () => {
    expect(() => parseCallName('toString')).toThrow(
      'it was started by a different version of Corral',
    );
  });
});
