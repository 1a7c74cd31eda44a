// Compares two plans by their effects on a node. Secrets are compared, but hidden in the output.
import { Redactor, isSecretName, redactedText } from '@corral/kit';
import type { Step } from '../apply/plan.js';
import { diffLines } from './diff-lines.js';
import { computeEffects } from './effects.js';
import type { Effect, EffectKind } from './effects.js';
import { addPlanSecrets } from './secrets.js';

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

/**
 * Lists the differences between the nodes that two plans produce. Secret values are hidden unless
 * `secrets` is true.
 */
export function comparePlans(
  before: readonly Step[],
  after: readonly Step[],
  { secrets: showSecrets = false }: { readonly secrets?: boolean } = {},
): readonly PlanChange[] {
  const [oldEffects, newEffects] = [computeEffects(before), computeEffects(after)];
  const redactor = showSecrets ? undefined : addPlanSecrets(new Redactor(), [...before, ...after]);
  return [...new Set([...oldEffects.keys(), ...newEffects.keys()])].flatMap((key) => {
    const change = compareEffects(oldEffects.get(key), newEffects.get(key), redactor);
    return change === undefined ? [] : [change];
  });
}

function compareEffects(
  oldEffect: Effect | undefined,
  newEffect: Effect | undefined,
  redactor: Redactor | undefined,
): PlanChange | undefined {
  const { kind, subject } = (newEffect ?? oldEffect) as Effect;
  if (kind === 'order')
    return hasSameOrder(oldEffect, newEffect)
      ? undefined
      : { kind, subject, change: 'changed', facts: [] };
  const names = [
    ...new Set([...(oldEffect?.attributes.keys() ?? []), ...(newEffect?.attributes.keys() ?? [])]),
  ];
  const attributes = names.flatMap((name) => {
    const [a, b] = [
      oldEffect?.attributes.get(name) ?? null,
      newEffect?.attributes.get(name) ?? null,
    ];
    if (a === b) return [];
    const redact = (value: string | null): string | null =>
      value === null || redactor === undefined
        ? value
        : isSecretName(kind === 'setting' ? subject : name)
          ? redactedText
          : redactor.redactConfig(value);
    return [{ name, before: redact(a), after: redact(b) }];
  });
  const change =
    oldEffect === undefined ? 'added' : newEffect === undefined ? 'removed' : 'changed';
  const lines =
    oldEffect === undefined || newEffect === undefined
      ? []
      : diffContent(oldEffect, newEffect, redactor);
  if (change === 'changed' && attributes.length === 0 && lines.length === 0) return undefined;
  const shownSubject = redactor?.redact(subject) ?? subject;
  return {
    kind,
    subject: shownSubject,
    change,
    facts: attributes,
    ...(lines.length === 0 ? {} : { lines }),
  };
}

function diffContent(
  oldEffect: Effect,
  newEffect: Effect,
  redactor: Redactor | undefined,
): readonly string[] {
  const [a, b] = [oldEffect.bytes, newEffect.bytes];
  if (a === undefined || b === undefined || a.equals(b)) return [];
  const isText = [a, b].every((bytes) => Buffer.from(bytes.toString()).equals(bytes));
  if (!isText) return [`binary content: ${a.length} bytes before, ${b.length} bytes now`];
  const isPrivate = [oldEffect, newEffect].some(({ attributes }) =>
    /00$/.test(attributes.get('mode') ?? ''),
  );
  if (isPrivate && redactor !== undefined)
    return ['the content differs (hidden, because only its owner may read it)'];
  const [before, after] = [toDiffLines(a.toString()), toDiffLines(b.toString())];
  if (redactor === undefined) return diffLines(before, after);
  const redact = (bytes: Buffer) => toDiffLines(redactor.redactConfig(bytes.toString()));
  return diffLines(before, after, { before: redact(a), after: redact(b) });
}

/**
 * Splits a file into lines for diffing. A last line without a newline gets a marker, so that it
 * differs from the same line with one.
 */
function toDiffLines(text: string): readonly string[] {
  const lines = text.split('\n');
  const last = lines.pop() ?? '';
  return last === '' ? lines : [...lines, `${last} (no newline at end of file)`];
}

/** Whether the items that both plans have in common are in the same order. */
function hasSameOrder(oldEffect: Effect | undefined, newEffect: Effect | undefined): boolean {
  const commonKeys = (effect: Effect | undefined, other: Effect | undefined): string =>
    [...(effect?.attributes.keys() ?? [])]
      .filter((key) => other?.attributes.has(key) === true)
      .join('\n');
  return commonKeys(oldEffect, newEffect) === commonKeys(newEffect, oldEffect);
}
