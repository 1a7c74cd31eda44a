// The client that programs on a node use to manage its units, unit files and logs. It talks to the
// node's control socket, or to systemd if the node has it.
import { existsSync } from 'node:fs';
import { CallError, errorMessage, sendCall, systemErrorCode } from '@corral/kit';
import type { Call } from '@corral/kit';
import type { LinkScope } from '../files/enable.js';
import { UnitError } from '../files/unit-file.js';
import type { UnitErrorCode } from '../files/unit-file.js';
import { localSystemdUnitManager } from '../manager/local-systemd.js';
import type { UnitManager, UnitStatus } from '../manager/unit-manager.js';
import { createCallCodec, watchMethod } from './wire-format.js';
import type { NodeControl } from './node-control.js';

type Environment = Readonly<Record<string, string | undefined>>;

export const controlSocketEnvVar = 'CORRAL_UNITS';
/**
 * The control socket's path as seen from inside the node. It is the fallback for programs that do
 * not inherit CORRAL_UNITS.
 */
export const defaultControlSocketPath = '/run/corral/units/socket';

/**
 * Returns the unit manager of the node that this program runs on, given the program's
 * `environment`. Sends nothing before the first method call.
 */
export function localUnitManager(environment: Environment): UnitManager {
  const path = findControlSocket(environment);
  return path === undefined ? localSystemdUnitManager() : createControlClient(path).units;
}

export function findControlSocket(environment: Environment): string | undefined {
  const configuredPath = environment[controlSocketEnvVar];
  if (configuredPath !== undefined && configuredPath !== '') return configuredPath;
  return existsSync(defaultControlSocketPath) ? defaultControlSocketPath : undefined;
}

/** Creates a client for the control socket at `path`. It does not connect until the first method call. */
export function createControlClient(path: string): NodeControl {
  const request = async <T>(method: string, params: Call['params'] = {}): Promise<T> => {
    try {
      return ((await sendCall(path, () => ({ method, params }), {
        form: createCallCodec(method),
      })) ?? undefined) as T;
    } catch (error) {
      throw toUnitError(path, error);
    }
  };
  return {
    units: {
      daemonReload: () => request('daemon-reload'),
      enable: (unit, scope) => request('link', { unit, lasting: formatLinkScope(scope) }),
      command: (command, unit) => request('command', { command, unit }),
      load: (unit, text) => request('load', { unit, text }),
      unload: (unit) => request('unload', { unit }),
      start: (unit) => request('start', { unit }),
      stop: (unit) => request('stop', { unit }),
      // Handle an empty list locally, because the server would take it to mean all units.
      states: (units) => (units?.length === 0 ? Promise.resolve([]) : request('states', { units })),
      onChange: (listener) => {
        const controller = new AbortController();
        const onEvent = (unit: unknown): void => listener(unit as UnitStatus);
        const watch = (): Call => ({ method: watchMethod, params: {} });
        const options = { onEvent, signal: controller.signal, form: createCallCodec(watchMethod) };
        // The watch fails when the node shuts down. Ignore the error, because the shutdown also
        // stops this program.
        sendCall(path, watch, options).catch(() => undefined);
        return () => controller.abort();
      },
    },
    files: {
      enable: (unit, scope) => request('enable', { unit, lasting: formatLinkScope(scope) }),
      disable: (unit, scope) => request('disable', { unit, lasting: formatLinkScope(scope) }),
      mask: (unit, scope) => request('mask', { unit, lasting: formatLinkScope(scope) }),
      unmask: (unit, scope) => request('unmask', { unit, lasting: formatLinkScope(scope) }),
      list: () => request('files'),
      stateOf: (unit) => request('file-state', { unit }),
      textsOf: (unit) => request('texts', { unit }),
    },
    logs: {
      names: () => request('logs'),
      read: (unit, from) => request('read-log', { unit, from }),
    },
    power: { reboot: () => request('reboot'), turnOff: () => request('turn-off') },
  };
}

function formatLinkScope({ runtime }: LinkScope): string {
  return runtime ? 'runtime' : 'persistent';
}

function toUnitError(path: string, error: unknown): UnitError {
  if (error instanceof CallError) return new UnitError(error.code as UnitErrorCode, error.message);
  const reason = {
    EACCES: 'Access denied: only the user that runs the cluster can manage the units of its nodes',
    ECONNRESET: 'the node went down before it responded',
  }[systemErrorCode(error) ?? ''];
  const fallbackMessage = `cannot reach the unit supervisor of this node at ${path}: ${errorMessage(error)}`;
  return new UnitError('E_UNIT_MANAGER', reason ?? fallbackMessage, { cause: error });
}
