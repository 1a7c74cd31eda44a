// Runs one fleetctl command against a cluster. Each command's module is loaded on demand.
import { errorMessage, stackSuffix } from '@corral/kit';
import { FleetError } from '../model/errors.js';
import { fleetVersion } from '../model/version.js';
import { readCommandLine } from './cli/command-line.js';
import type { CommandLine } from './cli/command-line.js';
import { commands } from './cli/command-table.js';
import type { Io, CommandHandler } from './cli/context.js';

/** Runs one command line and returns the exit code. Never rejects. */
export async function runFleetctl(args: readonly string[], io: Io): Promise<number> {
  try {
    const line = readCommandLine(args, io.environment);
    const text = await helpOrVersionText(line);
    if (text === undefined) return await runCommand(line, io);
    io.stdout(text);
    return 0;
  } catch (error) {
    if (io.signal.aborted) return 130;
    io.stderr(`fleetctl: ${errorMessage(error)}${stackSuffix(error)}\n`);
    return error instanceof FleetError && error.code === 'E_FLEETCTL_USAGE' ? 2 : 1;
  }
}

/** Returns the help or version text, which needs no cluster, or undefined for any other command. */
export async function helpOrVersionText({
  command,
  flags,
  words: positionals,
}: CommandLine): Promise<string | undefined> {
  if (command === 'version' || flags.isOn('version')) return `fleetctl version ${fleetVersion}\n`;
  const isHelp = command === '' || command === 'help';
  if (!isHelp && !flags.isOn('help')) return undefined;
  const { commandHelp, globalHelp } = await import('./cli/help.js');
  const [topic = ''] = command === 'help' ? positionals : [command];
  if (topic === '') return globalHelp(fleetVersion);
  const definition = commands[topic];
  if (definition !== undefined) return commandHelp(topic, definition);
  throw new FleetError('E_FLEETCTL_USAGE', `unknown command ${JSON.stringify(topic)}`);
}

async function runCommand({ command, flags, words: args }: CommandLine, io: Io): Promise<number> {
  if (command === 'verify') {
    io.stderr('DEPRECATED - The signed/verified units feature cannot be used.\n');
    return 2;
  }
  if (command === 'fd-forward') {
    if (io.reach !== undefined) {
      io.stderr('fd-forward works only on a fleet machine\n');
      return 1;
    }
    const { forward } = await import('./commands/fd-forward.js');
    return forward(args, io);
  }
  const run = await loadCommand(command);
  const { connect } = await import('./connection/connect.js');
  const fleet = await connect(flags, io, command).catch((error: unknown) => {
    throw new Error(`Unable to initialize client: ${errorMessage(error)}`, { cause: error });
  });
  try {
    return await run({ ...io, command, flags, args, fleet });
  } finally {
    fleet.close();
  }
}

async function loadCommand(command: string): Promise<CommandHandler> {
  switch (command) {
    case 'submit':
    case 'load':
    case 'start':
      return (await import('./commands/start.js')).run;
    case 'stop':
    case 'unload':
    case 'destroy':
      return (await import('./commands/stop.js')).run;
    case 'restart':
      return (await import('./commands/restart.js')).run;
    case 'cat':
    case 'explain':
      return (await import('./commands/cat-explain.js')).run;
    case 'status':
    case 'journal':
      return (await import('./commands/status-journal.js')).run;
    case 'ssh':
      return (await import('./commands/ssh.js')).run;
    default:
      return (await import('./commands/list.js')).run;
  }
}
