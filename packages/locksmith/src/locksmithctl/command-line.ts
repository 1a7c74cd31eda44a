// Parses the command line of locksmithctl. As with Go's flag package, options come before the
// command. They override their environment variables.
import { goFlagsMessage, parseGoFlags, helpColumns } from '@corral/kit';
import { readOptions, optionRows } from '../options.js';
import type { Options } from '../options.js';
import { version } from '../version.js';
import { commands } from './command-table.js';
import type { Command } from './command-table.js';

export type Reading =
  | {
      readonly kind: 'run';
      readonly command: string;
      readonly words: readonly string[];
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
): Reading {
  const read = readOptions(args, environment, 'LOCKSMITHCTL');
  if (read.kind === 'help') return told(globalHelp());
  if (read.kind === 'refused') return refused(read.problem, globalHelp());
  if (read.options.has('version')) return told(`locksmithctl version ${version}\n`);
  const [command = 'help', ...rest] = read.rest;
  return readCommand(command, rest, read.options);
}

function readCommand(name: string, rest: readonly string[], values: Options): Reading {
  const command = commands.get(name);
  if (command === undefined) {
    const unknown = `locksmithctl: unknown subcommand: ${JSON.stringify(name)}`;
    return { ...told(`${unknown}\nRun 'locksmithctl help' for usage.\n`), code: 2 };
  }
  // Commands do not have their own options.
  const parsed = parseGoFlags(rest, new Map());
  if (!parsed.ok) {
    const { problem } = parsed;
    const help = commandHelp(name, command);
    return problem.kind === 'help' ? told(help) : refused(goFlagsMessage(problem), help);
  }
  const words = parsed.flags.rest;
  if (words.length > command.wordsMax) {
    const extra = words.slice(command.wordsMax).join(' ');
    return refused(`${name} got unexpected arguments: ${extra}`, commandHelp(name, command));
  }
  if (name !== 'help') return { kind: 'run', command: name, words, options: values };
  const [topic] = words;
  if (topic === undefined) return told(globalHelp());
  const asked = commands.get(topic);
  if (asked !== undefined) return told(commandHelp(topic, asked));
  return { ...told(`Unrecognized command: ${topic}\n`), code: 1 };
}

function told(stdout: string): Reading & { readonly kind: 'exit' } {
  return { kind: 'exit', code: 0, stdout, stderr: '' };
}

function refused(problem: string, help: string): Reading {
  return { kind: 'exit', code: 2, stdout: '', stderr: `${problem}\n${help}` };
}

function globalHelp(): string {
  const rows = [...commands].map(([name, { summary }]) => [name, summary] as const);
  return (
    'NAME:\n\tlocksmithctl - manage the reboot lock of a cluster\n\n' +
    'USAGE:\n\tlocksmithctl [global options] COMMAND [arguments]\n\n' +
    `VERSION:\n\t${version}\n\n` +
    `COMMANDS:\n${helpColumns('\t', rows)}\n` +
    `GLOBAL OPTIONS:\n${helpColumns('\t', optionRows('LOCKSMITHCTL'))}`
  );
}

function commandHelp(name: string, { summary, description, words }: Command): string {
  return (
    `NAME:\n\t${name} - ${summary}\n\n` +
    `USAGE:\n\t${['locksmithctl [global options]', name, words].join(' ').trimEnd()}\n\n` +
    `DESCRIPTION:\n\t${description.replaceAll('\n', '\n\t')}\n\n` +
    'Global options: locksmithctl help\n'
  );
}
