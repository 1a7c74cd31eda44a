// Parses the command line of locksmithctl. As with Go's flag package, options come before the
// command. They override their environment variables.
import { goFlagsMessage, parseGoFlags, formatHelpColumns } from '@corral/kit';
import { readOptions, optionHelpRows } from '../options.js';
import type { Options } from '../options.js';
import { version } from '../version.js';
import { commands } from './command-table.js';
import type { Command } from './command-table.js';

export type ParsedCommandLine =
  | {
      readonly kind: 'run';
      readonly command: string;
      readonly args: readonly string[];
      readonly options: Options;
    }
  | {
      readonly kind: 'exit';
      readonly code: number;
      readonly stdout: string;
      readonly stderr: string;
    };

export function readCommandLine(
  args: readonly string[],
  environment: Readonly<Record<string, string | undefined>>,
): ParsedCommandLine {
  const result = readOptions(args, environment, 'LOCKSMITHCTL');
  if (result.kind === 'help') return exitWithOutput(formatGlobalHelp());
  if (result.kind === 'invalid') return usageError(result.problem, formatGlobalHelp());
  if (result.options.has('version')) return exitWithOutput(`locksmithctl version ${version}\n`);
  const [command = 'help', ...rest] = result.rest;
  return readCommand(command, rest, result.options);
}

function readCommand(name: string, rest: readonly string[], options: Options): ParsedCommandLine {
  const command = commands.get(name);
  if (command === undefined) {
    const message = `locksmithctl: unknown subcommand: ${JSON.stringify(name)}`;
    return { ...exitWithOutput(`${message}\nRun 'locksmithctl help' for usage.\n`), code: 2 };
  }
  // Commands do not have their own options.
  const parsed = parseGoFlags(rest, new Map());
  if (!parsed.ok) {
    const { problem } = parsed;
    const help = formatCommandHelp(name, command);
    return problem.kind === 'help'
      ? exitWithOutput(help)
      : usageError(goFlagsMessage(problem), help);
  }
  const args = parsed.flags.rest;
  if (args.length > command.argsMax) {
    const extraArgs = args.slice(command.argsMax).join(' ');
    return usageError(
      `${name} got unexpected arguments: ${extraArgs}`,
      formatCommandHelp(name, command),
    );
  }
  if (name !== 'help') return { kind: 'run', command: name, args, options };
  const [topic] = args;
  if (topic === undefined) return exitWithOutput(formatGlobalHelp());
  const topicCommand = commands.get(topic);
  if (topicCommand !== undefined) return exitWithOutput(formatCommandHelp(topic, topicCommand));
  return { ...exitWithOutput(`Unrecognized command: ${topic}\n`), code: 1 };
}

function exitWithOutput(stdout: string): ParsedCommandLine & { readonly kind: 'exit' } {
  return { kind: 'exit', code: 0, stdout, stderr: '' };
}

function usageError(problem: string, help: string): ParsedCommandLine {
  return { kind: 'exit', code: 2, stdout: '', stderr: `${problem}\n${help}` };
}

function formatGlobalHelp(): string {
  const rows = [...commands].map(([name, { summary }]) => [name, summary] as const);
  return (
    'NAME:\n\tlocksmithctl - manage the reboot lock of a cluster\n\n' +
    'USAGE:\n\tlocksmithctl [global options] COMMAND [arguments]\n\n' +
    `VERSION:\n\t${version}\n\n` +
    `COMMANDS:\n${formatHelpColumns('\t', rows)}\n` +
    `GLOBAL OPTIONS:\n${formatHelpColumns('\t', optionHelpRows('LOCKSMITHCTL'))}`
  );
}

function formatCommandHelp(name: string, { summary, description, argsUsage }: Command): string {
  return (
    `NAME:\n\t${name} - ${summary}\n\n` +
    `USAGE:\n\t${['locksmithctl [global options]', name, argsUsage].join(' ').trimEnd()}\n\n` +
    `DESCRIPTION:\n\t${description.replaceAll('\n', '\n\t')}\n\n` +
    'Global options: locksmithctl help\n'
  );
}
