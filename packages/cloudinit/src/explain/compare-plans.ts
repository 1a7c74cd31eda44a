// Compares two plans by their effects on a node. Secrets are compared, but hidden in the output.
import type { Step } from '../apply/plan.js';
import { changedLines } from './changed-lines.js';
import { effectsOf } from './effects.js';
import type { Effect, EffectKind } from './effects.js';
import { hideSecrets, isSecretName, notShown, withoutSecrets } from './secrets.js';

export type PlanChange = {
  readonly kind: EffectKind;
  /** The user, path or unit that changes. */
  readonly subject: string;
  readonly change: 'added' | 'removed' | 'changed';
  /** The attributes that differ, such as `mode`. A value is null on the side that lacks the attribute. */
  readonly facts: readonly {
    readonly name: string;
    readonly before: string | null;
    readonly after: string | null;
  }[];
  /** The change to a file's content, in `diff -u` format. */
  readonly lines?: readonly string[];
};

/** Returns an empty list if both plans produce the same node. Secrets are only shown if `secrets` is true. */
export function comparePlans(
  before: readonly Step[],
  after: readonly Step[],
  { secrets = false }: { readonly secrets?: boolean } = {},
): readonly PlanChange[] {
  const [old, now] = [effectsOf(before), effectsOf(after)];
  return [...new Set([...old.keys(), ...now.keys()])].flatMap((key) => {
    const found = compare(old.get(key), now.get(key), secrets);
    return found === undefined ? [] : [found];
  });
}

function compare(
  old: Effect | undefined,
  now: Effect | undefined,
  secrets: boolean,
): PlanChange | undefined {
  const { kind, subject } = (now ?? old) as Effect;
  if (kind === 'order')
    return hasSameOrder(old, now) ? undefined : { kind, subject, change: 'changed', facts: [] };
  const names = [...new Set([...(old?.facts.keys() ?? []), ...(now?.facts.keys() ?? [])])];
  const facts = names.flatMap((name) => {
    const [a, b] = [old?.facts.get(name) ?? null, now?.facts.get(name) ?? null];
    if (a === b) return [];
    const shown = (value: string | null): string | null =>
      value === null || secrets
        ? value
        : isSecretName(`${subject} ${name}`)
          ? notShown
          : hideSecrets(value);
    return [{ name, before: shown(a), after: shown(b) }];
  });
  const change = old === undefined ? 'added' : now === undefined ? 'removed' : 'changed';
  const lines = old === undefined || now === undefined ? [] : changedContent(old, now, secrets);
  if (change === 'changed' && facts.length === 0 && lines.length === 0) return undefined;
  return { kind, subject, change, facts, ...(lines.length === 0 ? {} : { lines }) };
}

function changedContent(old: Effect, now: Effect, secrets: boolean): readonly string[] {
  const [a, b] = [old.bytes, now.bytes];
  if (a === undefined || b === undefined || a.equals(b)) return [];
  const isText = [a, b].every((bytes) => Buffer.from(bytes.toString()).equals(bytes));
  if (!isText) return [`binary content: ${a.length} bytes before, ${b.length} bytes now`];
  const isPrivate = [old, now].some(({ facts }) => /00$/.test(facts.get('mode') ?? ''));
  if (isPrivate && !secrets)
    return ['the content differs (hidden, because only its owner may read it)'];
  const [before, after] = [linesOf(a), linesOf(b)];
  if (secrets) return changedLines(before, after);
  const shown = { before: withoutSecrets(before), after: withoutSecrets(after) };
  return changedLines(before, after, shown);
}

/** Marks a last line that has no newline, so that it differs from the same line with one. */
function linesOf(bytes: Buffer): readonly string[] {
  const lines = bytes.toString().split('\n');
  const last = lines.pop() ?? '';
  return last === '' ? lines : [...lines, `${last} (no newline at end of file)`];
}

/** Compares the order of only those items that both plans contain. */
function hasSameOrder(old: Effect | undefined, now: Effect | undefined): boolean {
  const common = (one: Effect | undefined, other: Effect | undefined): string =>
    [...(one?.facts.keys() ?? [])].filter((word) => other?.facts.has(word) === true).join('\n');
  return common(old, now) === common(now, old);
}
