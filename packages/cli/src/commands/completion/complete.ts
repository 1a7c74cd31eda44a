// Implements `corral __complete LINE`, which the completion scripts call. It prints one candidate
// per line, followed by a tab and a description if there is one.
import type { Argument, Command } from 'commander';
import { findSubcommand } from '../../args/normalize.js';
import type { Context } from '../../context/context.js';
import { parsePartialLine } from './partial-line.js';
import type { PartialLine } from './partial-line.js';

type Candidate = readonly [value: string, description?: string];

/**
 * Imports names.ts on demand, because it loads the cluster package. The completion of commands and options
 * does not need that package.
 */
const loadNames = () => import('./names.js');

export async function runComplete(program: Command, text: string, context: Context): Promise<void> {
  const line = parsePartialLine(program, text);
  if (line === undefined) return;
  const candidates = await listCandidates(program, line, context);
  const matches = candidates.filter(([value]) => value.startsWith(line.word));
  context.streams.stdout(matches.map((match) => `${match.join('\t')}\n`).join(''));
}

async function listCandidates(
  program: Command,
  line: PartialLine,
  context: Context,
): Promise<readonly Candidate[]> {
  const { command, word, option, argument, positionals } = line;
  if (option !== undefined) {
    const [flag = ''] = /^--[^=]+=/.exec(word) ?? [];
    const values =
      option.long === '--name' ? (await loadNames()).listClusterNames(context) : option.argChoices;
    return (values ?? []).map((value) => [`${flag}${value}`]);
  }
  if (word.startsWith('-')) return listOptions(command);
  if (argument === undefined) return listSubcommands(command);
  if (command.name() === 'help') {
    const group = positionals.reduce<Command | undefined>(
      (parent, name) => parent && findSubcommand(parent, name),
      program,
    );
    return group === undefined ? [] : listSubcommands(group);
  }
  return (await listArgumentValues(argument, line, context)).map((value) => [value]);
}

function listOptions(command: Command): readonly Candidate[] {
  const options = command.createHelp().visibleOptions(command);
  return options.flatMap(({ short, long, description }) =>
    [short, long].flatMap((flag): Candidate[] =>
      flag === undefined ? [] : [[flag, toOneLine(description)]],
    ),
  );
}

function listSubcommands(group: Command): readonly Candidate[] {
  const commands = group.createHelp().visibleCommands(group);
  return commands.map((command) => [command.name(), toOneLine(command.description())]);
}

function toOneLine(description: string): string {
  return description.replace(/\s+/g, ' ');
}

/**
 * Lists the values that can complete a positional argument. Whether the argument takes cluster names, node
 * names or both is inferred from its name and description.
 */
async function listArgumentValues(
  argument: Argument,
  line: PartialLine,
  context: Context,
): Promise<readonly string[]> {
  const values = [...(argument.argChoices ?? [])];
  const name = argument.name();
  const takesCluster = name === 'name' || argument.description.includes('cluster name');
  if (takesCluster && line.clusterName === undefined)
    values.push(...(await loadNames()).listClusterNames(context));
  if (/^nodes?$/.test(name) || (line.command.parent?.name() === 'fault' && !takesCluster)) {
    // One word can name several nodes, as in `n1,n2`, `n1/n2` or `n1:n2`. Complete only the last node.
    const [earlierNodes = ''] = /^.*[,/:]/.exec(line.word) ?? [];
    const nodes = await (await loadNames()).listNodeNames(line, context);
    values.push(...nodes.map((node) => `${earlierNodes}${node}`));
  }
  return values;
}
