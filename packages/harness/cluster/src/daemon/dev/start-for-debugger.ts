// Starts a program so that it waits for a debugger, as `corral dev --inspect-brk` requests. Only this one
// start waits. Otherwise every later boot of the node would hang until someone attached a debugger.
import { PassThrough } from 'node:stream';
import { ClusterError } from '@corral/kit';
import type { Clock } from '@corral/kit';
import {
  findInspectorPort,
  waitingStatus,
  withInspector,
  withoutInspector,
} from '../../model/installation/inspector-code.js';
import { bootTimeoutMs } from '../../model/runtime/boot-timeout.js';
import type { InspectorAccess } from '../../model/runtime/runtime.js';
import type { NodeStatus } from '../../model/status/status.js';
import { storeUnit } from '../../model/store-settings/store-unit.js';

type StartOptions = {
  readonly program: string;
  /** The code for all later starts, as returned by `withInspector`. */
  readonly text: string;
  readonly access: InspectorAccess;
  readonly install: (text: string) => Promise<void> | void;
  /** Starts or restarts the program. It may settle only after a debugger has resumed the program. */
  readonly start: () => Promise<void>;
  readonly clock: Clock;
};

const probeIntervalMs = 50;
/** How long a probe may take, and how long a program that counts as started may take to open its inspector. */
const inspectorTimeoutMs = 20_000;

/**
 * Resolves when the new process is waiting for a debugger. Rejects if the start fails before that, or if no
 * inspector opens.
 */
export async function startForDebugger(options: StartOptions): Promise<void> {
  const { program, text, access, install, start, clock } = options;
  await install(withInspector(withoutInspector(text), access.host, program, true));
  try {
    // Each process has its own inspector URL, which tells the new process from the one that is stopping.
    const previousUrl = await readInspectorUrl(options);
    let deadline = clock.now() + bootTimeoutMs;
    const startFailure = new AbortController();
    start().then(
      () => (deadline = clock.now() + inspectorTimeoutMs),
      (error: unknown) => startFailure.abort(error),
    );
    while (((await readInspectorUrl(options)) ?? previousUrl) === previousUrl) {
      startFailure.signal.throwIfAborted();
      if (clock.now() >= deadline)
        throw new ClusterError('E_FAILED', `${program} did not open its inspector`);
      await clock.sleep(probeIntervalMs);
    }
  } finally {
    await install(text);
  }
}

export function isStoreWaitingForDebugger({ units }: Pick<NodeStatus, 'units'>): boolean {
  return units.some(({ name, reason }) => name === storeUnit && reason?.endsWith(waitingStatus));
}

/**
 * Returns undefined if no inspector responds. Bypasses the relay, which rejects connections during a restart,
 * and does not exist before the end of the first rollout.
 */
function readInspectorUrl({ program, access, clock }: StartOptions): Promise<string | undefined> {
  const [input, output] = [new PassThrough(), new PassThrough()];
  return new Promise((resolve) => {
    let response = '';
    const findUrl = (): string | undefined => /"(ws:[^"]+)"/.exec(response)?.[1];
    const finish = (): void => {
      timer.cancel();
      input.end();
      resolve(findUrl());
    };
    const timer = clock.setTimer(inspectorTimeoutMs, finish);
    output.on('data', (chunk: Buffer) => {
      response += chunk.toString();
      if (findUrl() !== undefined) finish();
    });
    input.write('GET /json/list HTTP/1.1\r\nHost: localhost\r\n\r\n');
    access.forward(input, output, findInspectorPort(program)).then(finish, finish);
  });
}
