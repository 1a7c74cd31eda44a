// Serves the control socket through which a node's programs manage its units. The socket's
// directory is private to the user who runs the cluster. Requests are still validated like any
// other input.
import { chmodSync, mkdirSync, rmSync } from 'node:fs';
import { dirname } from 'node:path';
import { errorMessage, serveCalls } from '@corral/kit';
import type { CallContext, CallHandler, CallServer } from '@corral/kit';
import { fields, validateJson } from '@corral/kit/schema';
import type { FieldValues } from '@corral/kit/schema';
import * as v from 'valibot';
import { UnitError } from '../files/unit-file.js';
import type { UnitStatus } from '../manager/unit-manager.js';
import { createCallCodec, watchMethod } from './wire-format.js';
import type { NodeControl } from './node-control.js';

/** Validates the parameters of the current call. */
type CallParams = <Entries extends v.ObjectEntries>(entries: Entries) => FieldValues<Entries>;

type MethodHandler = (
  control: NodeControl,
  params: CallParams,
  context: CallContext,
) => Promise<unknown>;

const unitParam = (params: CallParams): string => params({ unit: v.string() }).unit;
const scopeParam = (params: CallParams): { runtime: boolean } => ({
  runtime: params({ lasting: v.nullish(v.string()) }).lasting === 'runtime',
});

const methodHandlers: ReadonlyMap<string, MethodHandler> = new Map<string, MethodHandler>([
  ['daemon-reload', ({ units }) => units.daemonReload()],
  ['link', ({ units }, params) => units.enable(unitParam(params), scopeParam(params))],
  [
    'command',
    ({ units }, params) =>
      units.command(params({ command: v.string() }).command, unitParam(params)),
  ],
  ['load', ({ units }, params) => units.load(unitParam(params), params({ text: v.string() }).text)],
  ['unload', ({ units }, params) => units.unload(unitParam(params))],
  ['start', ({ units }, params) => units.start(unitParam(params))],
  ['stop', ({ units }, params) => units.stop(unitParam(params))],
  [
    'states',
    ({ units }, params) =>
      units.states(params({ units: v.nullish(v.array(v.string())) }).units ?? undefined),
  ],
  [watchMethod, streamChanges],
  ['enable', ({ files }, params) => files.enable(unitParam(params), scopeParam(params))],
  ['disable', ({ files }, params) => files.disable(unitParam(params), scopeParam(params))],
  ['mask', ({ files }, params) => files.mask(unitParam(params), scopeParam(params))],
  ['unmask', ({ files }, params) => files.unmask(unitParam(params), scopeParam(params))],
  ['files', ({ files }) => files.list()],
  ['file-state', ({ files }, params) => files.stateOf(unitParam(params))],
  ['texts', ({ files }, params) => files.textsOf(unitParam(params))],
  ['reboot', ({ power }) => power.reboot()],
  ['turn-off', ({ power }) => power.turnOff()],
  ['logs', ({ logs }) => logs.names()],
  [
    'read-log',
    ({ logs }, params) =>
      logs.read(unitParam(params), params({ from: v.pipe(v.number(), v.safeInteger()) }).from),
  ],
]);

/** Streams unit changes until the client disconnects. A slow reader gets only the latest state of each unit. */
function streamChanges({ units }: NodeControl, _: CallParams, context: CallContext): Promise<void> {
  const { signal, emit, onRead } = context;
  const pending = new Map<string, UnitStatus>();
  let isLagging = false;
  const notify = (unit: UnitStatus): void => {
    if (isLagging) pending.set(unit.name, unit);
    else isLagging = !emit(unit);
  };
  onRead(() => {
    isLagging = false;
    const latest = [...pending.values()];
    pending.clear();
    latest.forEach(notify);
  });
  const unsubscribe = units.onChange(notify);
  return new Promise((resolve) => {
    signal.addEventListener('abort', () => {
      unsubscribe();
      resolve();
    });
  });
}

/**
 * Serves `control` on a Unix socket at `path`. The socket's directory is created and made private,
 * so it must hold nothing else.
 */
export function serveControl(control: NodeControl, path: string): Promise<CallServer> {
  mkdirSync(dirname(path), { recursive: true });
  chmodSync(dirname(path), 0o700);
  rmSync(path, { force: true });
  const handler: CallHandler = async ({ method, params }, context) => {
    try {
      const methodHandler = methodHandlers.get(method);
      if (methodHandler === undefined) throw new Error(`no call ${method}`);
      const subject = `the node's call "${method}"`;
      const read: CallParams = (entries) => validateJson(fields(entries), params, { subject });
      return await methodHandler(control, read, context);
    } catch (error) {
      if (error instanceof UnitError) throw error;
      throw new UnitError('E_UNIT_MANAGER', errorMessage(error), { cause: error });
    }
  };
  return serveCalls(path, handler, { form: createCallCodec() });
}
