// Implements `corral help` and `corral version`, which need no cluster.
import type { Hint } from '@corral/kit';
import type { Command } from 'commander';
import type { Context } from '../../context/context.js';
import { createColors, printOut } from '../../context/context.js';
import { explanations } from './explanations.js';
import type { ErrorId, Explanation } from './explanations.js';
import { didYouMean, findSimilar } from '../../args/suggestions.js';
import { UsageError } from '../../render/error.js';
import { printObject } from '../../render/objects.js';
import { formatTable, wrap } from '../../render/table.js';
import { findSubcommand } from '../../args/normalize.js';
import { readCommit, version } from '../../context/version.js';
import { readOutputFormat } from '../../options/output-format.js';
import type { CommonOptions } from '../../options/output-format.js';

const errorIds = Object.keys(explanations) as ErrorId[];
const helpWidthMax = 100;

/**
 * Prints the help for a command or an error ID. For an unknown topic, throws a UsageError that suggests
 * similar ones.
 */
export function runHelp(topic: readonly string[], program: Command, context: Context): void {
  const [first = '', ...rest] = topic;
  const id = errorIds.find((errorId) => errorId === first.toUpperCase());
  if (id !== undefined && rest.length === 0)
    printOut(context, formatExplanation(id, explanations[id], context));
  else if (first === 'errors') printOut(context, listErrors());
  else if (/^E_/i.test(first))
    throw unknownTopicError(first, errorIds, 'To list all error IDs: corral help errors');
  else findCommand(topic, program).outputHelp();
}

export async function runVersion(flags: CommonOptions, context: Context): Promise<void> {
  const format = readOutputFormat(flags);
  const versions = {
    corral: version(),
    commit: readCommit() ?? null,
    etcd: '2.3.8',
    etcd3: '3.6.14',
    node: process.versions.node,
  };
  if (format !== 'table') await printObject(context, format, versions);
  else {
    const { corral, commit, etcd, etcd3, node } = versions;
    const commitNote = commit === null ? '' : `, commit ${commit}`;
    printOut(
      context,
      `corral ${corral} (etcd ${etcd3}, etcd2 ${etcd}, node ${node}${commitNote})\n`,
    );
  }
}

function formatExplanation(
  id: ErrorId,
  { exitCode, meaning, causes, remedies }: Explanation,
  context: Context,
): string {
  const c = createColors(context, 'stdout');
  const width = Math.min(helpWidthMax, context.terminal.width);
  const formatItem = (text: string): string => `  - ${wrap(text, width, '    ').trimStart()}`;
  // Do not wrap a command, so that it can be copied.
  const remedyLines = remedies.map((remedy) =>
    remedy.includes('  # ') ? `  - ${remedy}` : formatItem(remedy),
  );
  return [
    `${c.bold(id)}  (exit code ${exitCode})`,
    '',
    wrap(meaning, width),
    '',
    'When it occurs',
    ...causes.map(formatItem),
    '',
    'What to do',
    ...remedyLines,
    '',
  ].join('\n');
}

function listErrors(): string {
  const sorted = [...errorIds].sort((a, b) => explanations[a].exitCode - explanations[b].exitCode);
  const rows = sorted.map((id) => [
    id,
    String(explanations[id].exitCode),
    explanations[id].meaning,
  ]);
  return `${formatTable([['ID', 'EXIT', 'DESCRIPTION'], ...rows])}\n`;
}

function findCommand(topic: readonly string[], program: Command): Command {
  let command = program;
  for (const name of topic) {
    const names = command.commands.map((subcommand) => subcommand.name());
    const next = findSubcommand(command, name);
    if (next === undefined)
      throw unknownTopicError(name, names, 'To list all commands: corral help');
    command = next;
  }
  return command;
}

function unknownTopicError(
  name: string,
  topics: readonly string[],
  fallbackHint: Hint,
): UsageError {
  const normalized = /^E_/i.test(name) ? name.toUpperCase() : name;
  const hint = didYouMean(normalized, topics) ?? fallbackHint;
  return new UsageError(`unknown help topic '${name}'. ${hint}`, {
    near: findSimilar(normalized, topics),
  });
}
