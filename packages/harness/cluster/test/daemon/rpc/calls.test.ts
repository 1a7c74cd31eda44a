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
    const code = {
      component: 'kv-raft',
      isReplacement: true,
      codeFile: '/code',
      inspect: true,
      inspectBrk: true,
    };

    expect(await send('inject', { spec })).toEqual({ spec, forMs: 0 });
    expect(await send('addNode', { role: 'worker', nodeFile })).toEqual({
      role: 'worker',
      nodeFile,
    });
    expect(await send('dev', code)).toEqual({ ...code, bootLater: [] });
  });

  it.each([
    ['act', { node: 'n1', action: 'explode' }, 'must be one of start, stop, restart, reboot'],
    [
      'act',
      { action: 'stop' },
      '"node" in the call "act" to the cluster daemon must be a string, but got nothing',
    ],
    ['shutdown', { remove: 'no' }, /"remove" in .* must be true or false/],
    ['inject', { spec: { kind: 'cut' } }, '"links" must be a list'],
    ['dev', { component: 'kv-raft', nodes: 'n1' }, /"nodes" in .* must be a list of strings/],
    ['upgrade', {}, /"system" in .* must be an object/],
  ])('rejects the `%s` call with parameters %j', async (method, params, message) => {
    await expect(send(method, params)).rejects.toThrow(message);
  });

  it('reports an unknown method as a version mismatch', () => {
    expect(() => parseCallName('toString')).toThrow(
      'it was started by a different version of Corral',
    );
  });
});
