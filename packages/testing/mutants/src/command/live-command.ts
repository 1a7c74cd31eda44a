// Runs the selected bugs against the failover suite or a default check, and prints one line for each
// and a summary.
import { formatSeconds, shellQuote } from '@corral/kit';
import type { Bug, SuiteBug } from '../catalog/mutant.js';
import { SuiteControl } from '../live/control.js';
import { countCaught, firstLine, pickDecidingRun } from '../live/outcomes.js';
import type { Outcome } from '../live/outcomes.js';
import { hasNodeImage } from '../live/planted-image.js';
import { hasBuild } from '../live/planted-tree.js';
import { controlName, runLive } from '../live/run-live.js';
import type { LiveRun } from '../live/run-live.js';
import type { Environment } from '../live/sandbox.js';
import { repoRoot } from '../trial/plant.js';
import type { LiveCommand } from './args.js';
import { checkPlantable, exitCodes, mapConcurrently, median } from './command.js';
import type { CommandContext } from './command.js';

type LiveVerdict = Pick<LiveRun, 'found' | 'message'> & {
  readonly name: string;
  readonly judge: LiveCommand['against'];
  readonly outcome: Outcome | ControlOutcome;
  readonly runs: readonly LiveRun[];
};

/** What `caught` and `survived` are called for the unmodified code. */
type ControlOutcome = 'false-alarm' | 'passed';

export async function runLiveCommand(
  command: LiveCommand,
  context: CommandContext & { readonly environment: Environment },
): Promise<number> {
  const { bugs, hasControl, against, output } = command;
  const { out, err, signal, environment } = context;
  if (!checkPlantable(bugs, err)) return exitCodes.notPlanted;
  if (!hasBuild()) {
    const remedy = `cd ${shellQuote(repoRoot)} && npm run package`;
    err(`corral-mutants: --against needs a build, but this clone has none. Run: ${remedy}\n`);
    return exitCodes.usage;
  }
  signal.addEventListener('abort', () => err('interrupted: removing the clusters and files\n'));
  const print = output === 'json' ? err : out;
  const hasContainers = against === 'suite' && (await hasNodeImage(environment));
  const selected: readonly (Bug | undefined)[] = hasControl ? [undefined, ...bugs] : bugs;
  const sharedOptions = { ...command, environment, signal, hasContainers };
  const runUnmodified = async (file: string): Promise<LiveRun | undefined> => {
    err(`  running ${file} without a bug\n`);
    const options = { ...sharedOptions, runs: 1, testFilters: [file], onRun: () => undefined };
    return (await runLive(undefined, options))[0];
  };
  const control = against === 'suite' ? new SuiteControl(runUnmodified) : undefined;
  const verdicts = await mapConcurrently(selected, command.jobs, signal, async (bug) => {
    const name = bug?.name ?? controlName;
    const onRun = (run: LiveRun, runNumber: number): void => {
      if (command.runs > 1 || run.seed !== undefined) err(formatLiveRun(name, run, runNumber));
    };
    const testFilters = selectTestFilters(bug, command);
    const runs = await runLive(bug, { ...sharedOptions, testFilters, control, onRun });
    if (signal.aborted) return undefined;
    const verdict = toLiveVerdict(name, runs, command);
    print(formatLiveVerdict(verdict));
    return verdict;
  });
  if (signal.aborted) return exitCodes.survived;
  const bugVerdicts = verdicts.filter(({ name }) => name !== controlName);
  const caughtCount = bugVerdicts.filter(({ outcome }) => outcome === 'caught').length;
  if (bugs.length > 0) print(`${caughtCount} of ${bugs.length} caught by the ${against}\n`);
  if (against === 'suite' && !hasContainers)
    print(
      'not run: the tests that need containers. Start Docker, and run: corral image build node\n',
    );
  print(`code: ${context.codeVersion}\n`);
  if (output === 'json') out(`${JSON.stringify(verdicts)}\n`);
  if (verdicts.some(({ name, outcome }) => name === controlName && outcome !== 'passed'))
    return exitCodes.violation;
  return caughtCount < bugs.length ? exitCodes.survived : exitCodes.caught;
}

/** The rest of the suite would add minutes for a bug that names its story. */
function selectTestFilters(
  bug: Bug | SuiteBug | undefined,
  { testFilters }: LiveCommand,
): readonly string[] {
  return testFilters.length === 0 && bug !== undefined && 'story' in bug
    ? [`failover/${bug.story}.test.ts`]
    : testFilters;
}

/** A bug needs a majority of the runs. The unmodified code passes only if it passes every run. */
export function toLiveVerdict(
  name: string,
  runs: readonly LiveRun[],
  { against, runs: runsMax }: Pick<LiveCommand, 'against' | 'runs'>,
): LiveVerdict {
  const decidingRun =
    name === controlName
      ? (runs.find(({ outcome }) => outcome === 'caught') ??
        runs.find(({ outcome }) => outcome !== 'survived') ??
        runs[0])
      : pickDecidingRun(runs, runsMax);
  const { outcome = 'error', found = '', message = '' } = decidingRun ?? {};
  return { name, judge: against, outcome: nameOutcome(name, outcome), found, message, runs };
}

export function formatLiveRun(name: string, run: LiveRun, runNumber: number): string {
  const label = run.seed === undefined ? `run ${runNumber}` : `seed ${run.seed}`;
  const outcome = nameOutcome(name, run.outcome);
  return `  ${name}, ${label}: ${outcome} in ${formatSeconds(run.ms, 0)}: ${run.found}\n`;
}

export function formatLiveVerdict(verdict: LiveVerdict): string {
  const { name, judge: against, outcome, found, message, runs } = verdict;
  const count = `${name === controlName ? 'failed' : 'caught'} in ${countCaught(runs)} of ${runs.length}`;
  const timesMs = runs.map(({ ms }) => ms);
  const isFresh = runs.some(({ seed }) => seed !== undefined);
  const times = isFresh
    ? `median ${formatSeconds(median(timesMs), 0)}`
    : timesMs.map((ms) => formatSeconds(ms, 0)).join(', ');
  const hasTestError = against === 'suite' && (outcome === 'caught' || outcome === 'false-alarm');
  const errorLines = hasTestError ? [firstLine(message)] : [];
  const details = [found, ...errorLines].map((line) => `  ${line}\n`).join('');
  return `${outcome.padEnd(11)} ${name.padEnd(27)} ${count} (${times})\n${details}`;
}

function nameOutcome(name: string, outcome: Outcome): LiveVerdict['outcome'] {
  if (name !== controlName) return outcome;
  return outcome === 'caught' ? 'false-alarm' : outcome === 'survived' ? 'passed' : outcome;
}
