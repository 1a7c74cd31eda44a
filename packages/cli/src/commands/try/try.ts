// try: runs the tests of a project again and again, each time with one fault, to find those that it does not survive.
import { exitCodes } from '@corral/kit';
import { searchWhole, templateRunner } from '@corral/search';
import type { Context } from '../../context/context.js';
import { tell } from '../../context/context.js';
import { withUsersPath } from '../../context/users-path.js';
import { protocolOf } from '../../protocols/choose.js';
import { exitCodeOf } from '../../render/error.js';
import { requireProgram } from '../../temporary-cluster/boot.js';
import type { OpenStage } from '../../temporary-cluster/stage.js';
import { report } from './report.js';
import { wishesOf } from './wishes.js';
import type { TryFlags } from './wishes.js';

/** Gives the exit code: 9 for a finding that was not accepted before. */
export async function runTry(
  command: readonly string[],
  flags: TryFlags,
  context: Context,
): Promise<number> {
  const wishes = wishesOf(flags, context);
  requireProgram(command, context);
  const { kill } = flags;
  const options = { kill, command, context, only: wishes.only };
  const setting = await (await protocolOf(flags)).forSearch(flags, options);
  const { protocol, openStage, jobsMax = Infinity } = setting;
  const jobs = Math.min(wishes.jobs, jobsMax);
  const stages: OpenStage[] = [];
  const open = async (): Promise<OpenStage> => {
    const stage = await openStage();
    stages.push(stage);
    return stage;
  };
  const say = (text: string): void => {
    if (flags.quiet !== true) tell(context, text);
  };
  try {
    const { signal } = context;
    const suite = {
      command,
      cwd: context.folder,
      env: withUsersPath(context.environment),
      runner: flags.list === undefined ? undefined : templateRunner(flags.list),
      test: flags.test,
    };
    const found = await searchWhole({ ...wishes, suite, jobs, protocol, open, kill, signal, say });
    const verdict = await report(found, wishes, { command, flags, context });
    if (verdict === 'broken') return 9;
    if (context.signal.aborted) return 130;
    const [problem] = found.problems;
    // The JSON document names it, and has to stay the only one.
    if (problem !== undefined && wishes.form !== 'table') return exitCodeOf(problem);
    if (problem !== undefined) throw problem;
    return verdict === 'untested' ? exitCodes.E_TIMEOUT : 0;
  } finally {
    await Promise.all(stages.map((stage) => stage.close()));
  }
}
