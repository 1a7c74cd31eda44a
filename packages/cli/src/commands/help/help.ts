// Implements `corral help` and `corral version`, which need no cluster.
import type { Hint } from '@corral/kit';
import type { Command } from 'commander';
import type { Context } from '../../context/context.js';
import { colours, show } from '../../context/context.js';
import { explanations } from './explanations.js';
import type { ErrorId, Explanation } from './explanations.js';
import { didYouMean, near } from '../../words/near.js';
import { UsageError } from '../../render/error.js';
import { printObject } from '../../render/objects.js';
import { table, wrap } from '../../render/table.js';
import { commandNamed } from '../../words/typed-words.js';
import { version } from '../../context/version.js';
import { outputForm } from '../../options/forms.js';
import type { CommonOptions } from '../../options/forms.js';

const ids = Object.keys(explanations) as ErrorId[];
const helpWidthMax = 100;

/**
 * Prints help for a command or an error ID. For an unknown topic, throws a UsageError that suggests
 * similar ones.
 */
export function runHelp(topic: readonly string[], program: Command, context: Context): void {
  const [first = '', ...rest] = topic;
  const id = ids.find((one) => one === first.toUpperCase());
  if (id !== undefined && rest.length === 0) show(context, explain(id, explanations[id], context));
  else if (first === 'errors') show(context, listErrors());
  else if (/^E_/i.test(first))
    throw unknownTopic(first, ids, 'To list all error IDs: corral help errors');
  else commandOf(topic, program).outputHelp();
}

export async function runVersion(flags: CommonOptions, context: Context): Promise<void> {
  const form = outputForm(flags);
  const facts = {
    corral: version(),
    etcd: '2.3.8',
    etcd3: '3.6.14',
    node: process.versions.node,
  };
  if (form !== 'table') await printObject(context, form, facts);
  else {
    const { corral, etcd, etcd3, node } = facts;
    show(context, `corral ${corral} (etcd ${etcd3}, etcd2 ${etcd}, node ${node})\n`);
  }
}

function explain(
  id: ErrorId,
  { exitCode, means, when, todo }: Explanation,
  context: Context,
): string {
  const c = colours(context, 'stdout');
  const width = Math.min(helpWidthMax, context.terminal.width);
  const item = (text: string): string => `  - ${wrap(text, width, '    ').trimStart()}`;
  // Do not wrap a command, so that it can be copied.
  const remedies = todo.map((one) => (one.includes('  # ') ? `  - ${one}` : item(one)));
  return [
    `${c.bold(id)}  (exit code ${exitCode})`,
    '',
    wrap(means, width),
    '',
    'When it occurs',
    ...when.map(item),
    '',
    'What to do',
    ...remedies,
    '',
  ].join('\n');
}

function listErrors(): string {
  const sorted = [...ids].sort((a, b) => explanations[a].exitCode - explanations[b].exitCode);
  const rows = sorted.map((id) => [id, String(explanations[id].exitCode), explanations[id].means]);
  return `${table([['ID', 'EXIT', 'DESCRIPTION'], ...rows])}\n`;
}

function commandOf(topic: readonly string[], program: Command): Command {
  let command = program;
  for (const word of topic) {
    const names = command.commands.map((one) => one.name());
    const next = commandNamed(command, word);
    if (next === undefined) throw unknownTopic(word, names, 'To list all commands: corral help');
    command = next;
  }
  return command;
}

function unknownTopic(word: string, known: readonly string[], otherwise: Hint): UsageError {
  const asked = /^E_/i.test(word) ? word.toUpperCase() : word;
  const hint = didYouMean(asked, known) ?? otherwise;
  return new UsageError(`unknown help topic '${word}'. ${hint}`, { near: near(asked, known) });
}
