// Masks the secrets in everything that a check prints or saves. The requests in a history, and the values that were
// read, stay as they are, because the checkers compare them.
import type { HistoryResult, RunFacts } from '@corral/check/check';
import { Redactor, isSecretName, shellQuote } from '@corral/kit';
import type { Context } from '../../context/context.js';
import type { CheckFlags, CheckOutcome } from './target.js';

const shellWordPattern = /(?:'[^']*'|\\.|[^\s'\\])+/gs;
/** These fields have fixed values, which a secret that happens to equal one must not change. */
const enumKeys = new Set(['kind', 'target', 'failedRequests']);

/** Starts with the secrets of the command line and the environment. A target adds those of its cluster. */
export function createCheckRedactor(flags: CheckFlags, { environment }: Context): Redactor {
  const { client, probe = [], recoveryCommand, nemesis } = flags;
  const redactor = new Redactor().addVariables(environment);
  for (const text of [client, ...probe, recoveryCommand, nemesis]) redactor.addConfig(text ?? '');
  return redactor;
}

/** Leaves stdout alone, which has only the verdict of a masked outcome. */
export function withRedactedStderr(context: Context, redactor: Redactor): Context {
  const { stdout, stderr } = context.streams;
  return { ...context, streams: { stdout, stderr: (text) => stderr(redactor.redact(text)) } };
}

/** Masks the parts and the facts, from which the saved report is made. */
export function redactOutcome(
  outcome: CheckOutcome,
  redactor: Redactor,
  environment: Context['environment'],
): CheckOutcome {
  const redactValue = (key: string, value: unknown): unknown => {
    if (typeof value !== 'string' || enumKeys.has(key)) return value;
    return key === 'repeat' ? redactCommand(value, redactor, environment) : redactor.redact(value);
  };
  return {
    ...outcome,
    parts: outcome.parts.map(({ history, result }) => ({
      history: redactHistory(history, redactor),
      result: redactResult(result, redactor),
    })),
    facts: JSON.parse(JSON.stringify(outcome.facts, redactValue)) as RunFacts,
    replayCommand: redactCommand(outcome.replayCommand, redactor, environment),
  };
}

function redactResult(result: HistoryResult, redactor: Redactor): HistoryResult {
  const { gap, set, skippedChecks } = result;
  return {
    ...result,
    gap: redactor.redactStrings(gap),
    ...(set && { set: { ...set, reason: redactor.redact(set.reason) } }),
    ...(skippedChecks && { skippedChecks: redactor.redactStrings(skippedChecks) }),
  };
}

type History = CheckOutcome['parts'][number]['history'];

function redactHistory(history: History, redactor: Redactor): History {
  const copies = history.set?.copies?.map((copy) =>
    'failure' in copy ? { ...copy, failure: redactor.redact(copy.failure) } : copy,
  );
  return {
    ...history,
    marks: history.marks.map((mark) => ({ ...mark, text: redactor.redact(mark.text) })),
    ...(copies && { set: { ...history.set, copies } }),
  };
}

/**
 * Replaces each secret in a command line with a variable, so that the command still runs, or fails with the name of
 * what is missing. It prefers a variable that already has the secret. The words must be quoted with `shellQuote`.
 */
function redactCommand(
  command: string,
  redactor: Redactor,
  environment: Context['environment'],
): string {
  const variables = new Map(
    Object.entries(environment).filter(([name]) => /^[A-Z]\w*$/i.test(name)),
  );
  const findVariable = (secret: string): string => {
    const [known] =
      [...variables].find(([name, value]) => value === secret && isSecretName(name)) ?? [];
    if (known !== undefined) return known;
    let number = 1;
    while (variables.has(`CORRAL_SECRET_${number}`)) number += 1;
    variables.set(`CORRAL_SECRET_${number}`, secret);
    return `CORRAL_SECRET_${number}`;
  };
  let flag = '';
  return command.replaceAll(shellWordPattern, (word) => {
    if (/^--[a-z-]+$/.test(word)) flag = word;
    const parts = redactor.split(word.replaceAll(/'([^']*)'|\\(.)/gs, '$1$2'));
    if (parts.length === 1) return word;
    return parts
      .map((part, i) =>
        i % 2 === 0
          ? part && shellQuote(part)
          : `"\${${findVariable(part)}:?set it to the secret in ${flag}}"`,
      )
      .join('');
  });
}
