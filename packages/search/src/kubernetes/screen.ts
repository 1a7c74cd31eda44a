// Tells requests of a test from those of its operator where both use one client, as they do with envtest. Nothing on
// the wire tells them apart, but an experiment does: an operator logs a refusal, and a test fails with it.
import type { Failure } from '@corral/witness';
import { unavailable } from '@corral/witness/kubernetes';
import type { Attempt } from '../runs/attempt.js';
import { idOf } from '../runs/failure-id.js';
import type { Screen } from '../runs/protocol.js';

/** As zap, klog, logr, slog and Python's logging begin a line, also behind the place that `t.Log` adds. */
const logLine =
  /^\s*(\S+\.go:\d+: )?(\[?\d{4}[-/]\d\d[-/]\d\d|[IWEF]\d{4} |\{"|time=|"(level|msg|ts|logger)"=|\[?(ERROR|WARN|INFO|DEBUG)|\d\.\d+e\+\d+\s)/;

/** `shared` are the names of the requests that need it. */
export function screenOf(shared: ReadonlySet<string>): Screen {
  const experiments = new Map<string, Promise<Attempt>>();
  return async (failure, run) => {
    if (!shared.has(failure.name)) return run;
    const refusal: Failure = { name: failure.name, count: failure.count, kind: 'refused' };
    const experiment = experiments.get(idOf(refusal)) ?? run(refusal);
    experiments.set(idOf(refusal), experiment);
    let unused: Attempt | undefined = await experiment;
    if (hasFailedWithIt(unused)) return undefined;
    // It is the first run of that failure as well.
    return (next) => {
      const first = next !== undefined && idOf(next) === idOf(refusal) ? unused : undefined;
      if (first === undefined) return run(next);
      unused = undefined;
      return Promise.resolve(first);
    };
  };
}

function hasFailedWithIt({ code, output }: Attempt): boolean {
  const isOfTest = (text: string): boolean =>
    text.includes(unavailable.message) && !logLine.test(text);
  return code !== 0 && output.some(({ text }) => isOfTest(text));
}
