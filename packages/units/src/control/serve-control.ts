// Serves the control socket through which a node's programs manage its units. Only the user who
// runs the cluster can reach it, because nobody else may enter its directory. Requests are still
// validated like any other input.
import { chmodSync, mkdirSync, rmSync } from 'node:fs';
import { dirname } from 'node:path';
import { CallParams, errorMessage, serveCalls } from '@corral/kit';
import type { CallContext, CallHandler, CallServer } from '@corral/kit';
import { UnitError } from '../files/unit-file.js';
import type { UnitStatus } from '../manager/unit-manager.js';
import { callForm, watchCall } from './call-form.js';
import type { NodeControl } from './node-control.js';

type Answer = (control: NodeControl, params: CallParams, context: CallContext) => Promise<unknown>;

const unitOf = (params: CallParams): string => params.text('unit');
const lastingOf = (params: CallParams): { runtime: boolean } => ({
  runtime: params.optionalText('lasting') === 'runtime',
});

const answers: ReadonlyMap<string, Answer> = new Map<string, Answer>([
  ['daemon-reload', ({ units }) => units.daemonReload()],
  ['link', ({ units }, params) => units.enable(unitOf(params), lastingOf(params))],
  ['command', ({ units }, params) => units.command(params.text('command'), unitOf(params))],
  ['load', ({ units }, params) => units.load(unitOf(params), params.text('text'))],
  ['unload', ({ units }, params) => units.unload(unitOf(params))],
  ['start', ({ units }, params) => units.start(unitOf(params))],
  ['stop', ({ units }, params) => units.stop(unitOf(params))],
  ['states', ({ units }, params) => units.states(params.optionalTexts('units'))],
  [watchCall, tellChanges],
  ['enable', ({ files }, params) => files.enable(unitOf(params), lastingOf(params))],
  ['disable', ({ files }, params) => files.disable(unitOf(params), lastingOf(params))],
  ['mask', ({ files }, params) => files.mask(unitOf(params), lastingOf(params))],
  ['unmask', ({ files }, params) => files.unmask(unitOf(params), lastingOf(params))],
  ['files', ({ files }) => files.list()],
  ['file-state', ({ files }, params) => files.stateOf(unitOf(params))],
  ['texts', ({ files }, params) => files.textsOf(unitOf(params))],
  ['reboot', ({ power }) => power.reboot()],
  ['turn-off', ({ power }) => power.turnOff()],
  ['logs', ({ logs }) => logs.names()],
  ['read-log', ({ logs }, params) => logs.read(unitOf(params), params.wholeNumber('from'))],
]);

/** Streams unit changes until the client disconnects. A slow reader gets only the latest state of each unit. */
function tellChanges({ units }: NodeControl, _: CallParams, context: CallContext): Promise<void> {
  const { signal, emit, onRead } = context;
  const waiting = new Map<string, UnitStatus>();
  let isBehind = false;
  const tell = (unit: UnitStatus): void => {
    if (isBehind) waiting.set(unit.name, unit);
    else isBehind = !emit(unit);
  };
  onRead(() => {
    isBehind = false;
    const last = [...waiting.values()];
    waiting.clear();
    last.forEach(tell);
  });
  const end = units.onChange(tell);
  return new Promise((resolve) => {
    signal.addEventListener('abort', () => {
      end();
      resolve();
    });
  });
}

/** Creates the socket's directory, which must hold nothing else. */
export function serveControl(control: NodeControl, path: string): Promise<CallServer> {
  mkdirSync(dirname(path), { recursive: true });
  chmodSync(dirname(path), 0o700);
  rmSync(path, { force: true });
  const refusal = (problem: string): Error =>
    new UnitError('E_UNIT_MANAGER', `the node ${problem}`);
  const handler: CallHandler = async ({ method, params }, context) => {
    try {
      const answer = answers.get(method);
      if (answer === undefined) throw new Error(`no call ${method}`);
      return await answer(control, new CallParams(method, params, refusal), context);
    } catch (error) {
      if (error instanceof UnitError) throw error;
      throw new UnitError('E_UNIT_MANAGER', errorMessage(error), { cause: error });
    }
  };
  return serveCalls(path, handler, { form: callForm() });
}
