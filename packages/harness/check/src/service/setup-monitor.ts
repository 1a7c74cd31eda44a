// Shows why the setup of a check is still waiting, and ends it when systemd has given up on a unit.
import { systemClock } from '@corral/kit';
import type { ClusterError, Step } from '@corral/kit';
import { summarizeError } from './error-summary.js';

type MonitorOptions = {
  readonly findUnitFailure: () => Promise<ClusterError | undefined>;
  readonly getClientError: () => string | undefined;
  readonly onProgress: ((step: Step) => void) | undefined;
  readonly onGivenUp: (failure: ClusterError) => void;
};

/** Each poll runs a command on every node. */
const pollIntervalMs = 2_000;

/** Polls until the result is disposed. */
export function monitorSetup(options: MonitorOptions): Disposable {
  const stopped = new AbortController();
  const { signal } = stopped;
  let lastProgress = '';
  const report = (progress: string): void => {
    if (progress !== lastProgress)
      options.onProgress?.({ kind: 'step', name: 'setup', state: 'started', progress });
    lastProgress = progress;
  };
  const poll = async (): Promise<void> => {
    for (;;) {
      await systemClock.sleep(pollIntervalMs, { signal });
      const failure = await options.findUnitFailure();
      if (signal.aborted) return;
      if (failure?.details['hasGivenUp'] === true) options.onGivenUp(failure);
      else
        report(
          failure
            ? describeUnitFailure(failure)
            : (options.getClientError() ?? 'waiting for the client to respond'),
        );
    }
  };
  // The sleep rejects when the monitor is stopped.
  poll().catch(() => undefined);
  return {
    [Symbol.dispose]() {
      stopped.abort();
      report('');
    },
  };
}

function describeUnitFailure({ message, details }: ClusterError): string {
  const lines = [details['log']].flat().filter((line) => typeof line === 'string');
  const log = summarizeError(lines.join('\n'));
  return `${message.replace('cannot start the check: ', '')}${log && `: ${log}`}`;
}
