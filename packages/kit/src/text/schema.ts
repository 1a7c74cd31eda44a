// Validates JSON with valibot, and words the first issue as "WHERE must be WHAT, but got VALUE". The message of a
// schema is therefore only a noun phrase, such as "a node name". Build schemas inside functions, unless only one
// program loads the file, so that the other programs neither bundle nor run them.
import * as v from 'valibot';
import { tryOrUndefined } from '../errors/try-or-undefined.js';

export type FieldValues<Entries extends v.ObjectEntries> = v.InferOutput<
  v.ObjectSchema<Entries, undefined>
>;

type ValidateOptions = {
  /** Names the whole value in messages, as in "round 2". */
  readonly subject?: string;
  readonly createError?: (problem: string) => Error;
};

const expectedByType: Readonly<Record<string, string>> = {
  array: 'a list',
  boolean: 'true or false',
  number: 'a number',
  record: 'an object',
  safe_integer: 'a whole number',
  string: 'a string',
};
const omittableTypes = ['optional', 'exact_optional', 'nullish'];

/** Returns the output of `schema`, or throws an error that describes the first issue. */
export function validateJson<Schema extends v.GenericSchema>(
  schema: Schema,
  value: unknown,
  { subject, createError = (problem) => new Error(problem) }: ValidateOptions = {},
): v.InferOutput<Schema> {
  const result = v.safeParse(schema, value, {
    abortEarly: true,
    message: ({ type, expected }) => expectedByType[type] ?? expected ?? type,
  });
  if (result.success) return result.output;
  throw createError(describeIssue(result.issues[0], subject));
}

/** An object whose unknown fields are dropped. */
export function fields<Entries extends v.ObjectEntries>(
  entries: Entries,
  expected?: string,
): v.GenericSchema<unknown, FieldValues<Entries>> {
  return jsonObject(v.object(entries), expected);
}

/**
 * Adapts one of valibot's object schemas, which accept arrays, and do not say what a missing field should hold. A
 * field that is undefined counts as missing.
 */
export function jsonObject<Output>(
  schema: v.GenericSchema<unknown, Output> & { readonly entries: v.ObjectEntries },
  expected = 'an object',
): v.GenericSchema<unknown, Output> {
  const requiredFields = Object.entries(schema.entries)
    .filter(([, { type }]) => !omittableTypes.includes(type))
    .map(([name]) => [name, undefined] as const);
  return v.pipe(
    v.custom<object>(
      (value) => typeof value === 'object' && value !== null && !Array.isArray(value),
      expected,
    ),
    v.transform((object): unknown => {
      const presentFields = Object.entries(object).filter(([, value]) => value !== undefined);
      return Object.fromEntries([...requiredFields, ...presentFields]);
    }),
    schema,
  );
}

export function textMatching(pattern: RegExp, expected: string) {
  return v.message(v.pipe(v.string(), v.regex(pattern)), expected);
}

/** `noun` says what the number is, as in "a number of milliseconds". */
export function numberIn(min: number, max = Number.MAX_VALUE, noun = 'a number') {
  const schema = v.pipe(v.number(), v.minValue(min), v.maxValue(max));
  return v.message(schema, `${noun} ${describeRange(min, max)}`);
}

export function integerIn(min: number, max = Number.MAX_VALUE) {
  const schema = v.pipe(v.number(), v.safeInteger(), v.minValue(min), v.maxValue(max));
  return v.message(schema, `a whole number ${describeRange(min, max)}`);
}

/** Like `v.picklist`, with a message that lists the choices. */
export function oneOf<const Choice extends string | number>(choices: readonly Choice[]) {
  return v.picklist(
    choices,
    choices.length > 2 ? `one of ${choices.join(', ')}` : choices.join(' or '),
  );
}

function describeRange(min: number, max: number): string {
  return max === Number.MAX_VALUE ? `of ${min} or more` : `from ${min} to ${max}`;
}

function describeIssue(issue: v.BaseIssue<unknown>, subject: string | undefined): string {
  const { path = [], input, message, received } = issue;
  if (issue.type === 'strict_object')
    return `${describePath(path.slice(0, -1), subject)} has the unknown field ${received}`;
  // Values from the library's callers need not be serializable.
  const actual =
    input === undefined ? 'nothing' : tryOrUndefined(() => JSON.stringify(input).slice(0, 100));
  return `${describePath(path, subject)} must be ${message}, but got ${actual ?? received}`;
}

function describePath(path: readonly v.IssuePathItem[], subject: string | undefined): string {
  if (path.length === 0) return subject ?? 'the top level';
  const steps = path.map(({ key }) => (typeof key === 'number' ? `[${key}]` : `.${String(key)}`));
  const field = `"${steps.join('').replace(/^\./, '')}"`;
  return subject === undefined ? field : `${field} in ${subject}`;
}
