// Implements systemctl(1) for a node's units, with the same arguments, output and exit codes.
import { UsageError, parseCommandLine, runReportingErrors } from '../program.js';
import type { ProgramContext } from '../program.js';
import { fileVerbs } from './file-verbs.js';
import { jobVerbs } from './job-verbs.js';
import { listVerbs } from './list-verbs.js';
import { options } from './options.js';
import type { VerbContext, Verb } from './options.js';
import { stateVerbs } from './state-verbs.js';

const powerVerbs: Readonly<Record<string, Verb>> = {
  reboot: (context) => runPowerAction(context, () => context.control.power.reboot()),
  poweroff: (context) => runPowerAction(context, () => context.control.power.turnOff()),
  halt: (context) => runPowerAction(context, () => context.control.power.turnOff()),
};

/**
 * Runs reboot, poweroff or halt. Extra arguments are rejected, because they are either a mistake or
 * meant for the firmware.
 */
async function runPowerAction({ args }: VerbContext, action: () => Promise<void>): Promise<number> {
  if (args.length > 0) throw new Error('Too many arguments.');
  await action();
  return 0;
}

const verbs = new Map<string, Verb>(
  Object.entries({ ...jobVerbs, ...stateVerbs, ...listVerbs, ...fileVerbs, ...powerVerbs }),
);

/** Verbs of systemctl that require a real systemd. */
const unsupportedVerbs = new Set(
  (
    'kill isolate clean freeze thaw edit revert link preset preset-all set-property set-default ' +
    'get-default add-wants add-requires list-dependencies list-jobs list-machines list-sockets ' +
    'list-automounts list-paths cancel bind mount-image log-level log-target ' +
    'service-watchdogs is-system-running default rescue emergency kexec exit ' +
    'switch-root suspend hibernate hybrid-sleep suspend-then-hibernate daemon-reexec help ' +
    'show-environment set-environment unset-environment import-environment whoami soft-reboot'
  ).split(' '),
);

export function runSystemctl(args: readonly string[], context: ProgramContext): Promise<number> {
  return runReportingErrors('systemctl', context, () => {
    const { values, positionals } = parseCommandLine(args, options);
    if (values.help === true) {
      const names = [...verbs.keys()].join(' ');
      context.stdout(`systemctl [OPTIONS] COMMAND UNIT...\n\nCommands: ${names}\n`);
      return Promise.resolve(0);
    }
    const [name = 'list-units', ...rest] = positionals;
    const verb = verbs.get(name);
    if (verb !== undefined) return verb({ ...context, args: rest, options: values });
    if (!unsupportedVerbs.has(name)) throw new Error(`Unknown command verb ${name}.`);
    throw new UsageError(`${name} requires systemd; use --runtime docker`);
  });
}
