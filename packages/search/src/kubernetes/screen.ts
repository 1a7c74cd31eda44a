// Tells requests of a test from those of its operator where both use one client, as they do with envtest. Nothing on
// the wire tells them apart, but an experiment does: an operator logs a refusal and tries again, and a test fails
// with it, or ignores it while it cleans up.
import type { Failure } from '@corral/witness';
import { retryOf } from '../runs/attempt.js';
import type { Attempt } from '../runs/attempt.js';
import { idOf } from '../runs/failure-id.js';
import type { Screen } from '../runs/protocol.js';

/** As zap, klog, logr, slog and Python's logging begin a line, also behind the place that `t.Log` adds. */
const logLine =
  /^\s*(\S+\.go:\d+: )?(\[?\d{4}[-/]\d\d[-/]\d\d|[IWEF]\d{4} |\{"|time=|"(level|msg|ts|logger)"=|\[?(ERROR|WARN|INFO|DEBUG)|\d\.\d+e\+\d+\s)/;

/** How clients word a refusal, and an answer that was lost. */
const injected = [
  'the server is currently unable to handle the request',
  'INTERNAL_ERROR; received from peer',
  'socket hang up',
];

/** `shared` are the names of the requests that need it. */
export function screenOf(shared: ReadonlySet<string>): Screen {
  const experiments = new Map<string, Promise<Attempt>>();
  return async (failure, run) => {
    if (!shared.has(failure.name)) return run;
    const refusal: Failure = { name: failure.name, count: failure.count, kind: 'refused' };
    const experiment = experiments.get(idOf(refusal)) ?? run(refusal);
    experiments.set(idOf(refusal), experiment);
    let unused: Attempt | undefined = await experiment;
    if (showsTest(unused)) return undefined;
    return async (next) => {
      // The experiment is the first run of the refusal as well.
      const first = next !== undefined && idOf(next) === idOf(refusal) ? unused : undefined;
      if (first !== undefined) unused = undefined;
      const attempt = first ?? (await run(next));
      // Both send requests of the same names, and their order may change.
      return hasFailedWithIt(attempt) ? withoutHits(attempt) : attempt;
    };
  };
}

function showsTest(refused: Attempt): boolean {
  const { code, seen } = refused;
  const hit = seen.find(({ failure }) => failure !== undefined);
  if (hit === undefined) return false;
  if (code !== 0) return hasFailedWithIt(refused);
  return errorsIn(refused).length === 0 && retryOf(hit, refused) === undefined;
}

function hasFailedWithIt(attempt: Attempt): boolean {
  const lines = attempt.code === 0 ? [] : errorsIn(attempt);
  // An operator that has logged it may have written it into a status, which the test prints. Of two failures in a row,
  // it may have logged the first one alone.
  const isLogged = attempt.failure?.times !== 2 && lines.some((line) => logLine.test(line));
  return !isLogged && lines.some((line) => !logLine.test(line));
}

function errorsIn({ output }: Attempt): readonly string[] {
  const lines = output.map(({ text }) => text);
  return lines.filter((line) => injected.some((error) => line.includes(error)));
}

function withoutHits(attempt: Attempt): Attempt {
  const problem = 'the test itself sent that request';
  const seen = attempt.seen.map(({ failure, ...rest }) =>
    failure === undefined ? rest : { ...rest, problem },
  );
  return { ...attempt, seen };
}
