// Rejects a library call that has an argument or an option without an effect. Test runners do not check
// types, so a test could otherwise pass without the fault that its author meant to inject.
import { inspect } from 'node:util';
import { ClusterError, nearestName } from '@corral/kit';

/**
 * The rule for checking one argument or option. `true` accepts any value, and `OptionKeys` describes an
 * object of options. A function looks at the value and returns one of these two rules, or a string that says
 * why the value has no effect. `parent` is the object that has the option, or the call's arguments.
 */
type Rule<Value, Parent> =
  | true
  | OptionKeys<NonNullable<Value>>
  | ((value: NonNullable<Value>, parent: Parent) => true | string | AnyKeys);

/**
 * The rules for an object of options. The type requires a rule for every key of `Options`, and for no other
 * key.
 */
export type OptionKeys<Options> = {
  readonly [Key in keyof Required<Options>]: Rule<Options[Key], Partial<Options>>;
};

type ArgumentRules<Args extends readonly unknown[]> = RulesOf<Required<Args>, Args>;
type RulesOf<Values, Args> = { readonly [Index in keyof Values]: Rule<Values[Index], Args> };

/** The argument rules of an object's methods. The type requires an entry for every method of `Target`. */
export type MethodRules<Target> = {
  readonly [
    Name in keyof Target & string as Target[Name] extends AnyFunction ? Name : never
  ]: Target[Name] extends (...args: infer Args) => unknown ? ArgumentRules<Args> : never;
};

type AnyFunction = (...args: never[]) => unknown;
type AnyKeys = Readonly<Record<string, unknown>>;

/**
 * Wraps the methods of `target` so that they reject arguments without an effect. In the error, `prefix` (such as
 * `cluster`) comes before the method's name.
 */
export function checkMethodArguments<Target extends object>(
  prefix: string,
  target: Target,
  methods: NoInfer<MethodRules<Target>>,
): void {
  for (const [name, rules] of Object.entries<readonly unknown[]>(methods)) {
    const value = wrap(`${prefix}.${name}`, Reflect.get(target, name) as AnyFunction, rules);
    Object.defineProperty(target, name, { value, writable: true, configurable: true });
  }
}

export function withArgumentCheck<Args extends readonly unknown[], Result>(
  name: string,
  rules: NoInfer<ArgumentRules<Args>>,
  call: (...args: Args) => Result,
): (...args: Args) => Result {
  return wrap(name, call, rules);
}

export function unusedArgumentError(caller: string, what: string): ClusterError {
  return new ClusterError('E_CONFIG', `${caller} does not accept ${what}`);
}

export function formatArgument(value: unknown): string {
  return inspect(value, { depth: 0, breakLength: Infinity }).slice(0, 100);
}

function wrap<Call extends AnyFunction>(name: string, call: Call, rules: readonly unknown[]): Call {
  return new Proxy(call, {
    apply(target, receiver, args: unknown[]): unknown {
      const [unused] = args.flatMap((value, i) => {
        const rule = rules[i] ?? `it takes ${rules.length === 0 ? 'none' : `only ${rules.length}`}`;
        return listUnused(value, rule, args, `argument ${i + 1}`, '');
      });
      if (unused !== undefined) throw unusedArgumentError(`${name}()`, unused);
      return Reflect.apply(target, receiver, args);
    },
  });
}

/**
 * Checks `value` against `rule`, and returns a message for each unused argument or option. `label` names the
 * value in these messages. `path` is the prefix for the names of nested options, such as `spec.`.
 */
function listUnused(
  value: unknown,
  rule: unknown,
  parent: object,
  label: string,
  path: string,
): readonly string[] {
  if (value === undefined) return [];
  const keys: unknown =
    typeof rule === 'function' ? Reflect.apply(rule, undefined, [value ?? {}, parent]) : rule;
  if (keys === true) return [];
  if (typeof keys === 'string') return [`${label}: ${keys}`];
  const rules = new Map(Object.entries(keys as AnyKeys));
  const names = [...rules.keys()];
  const expected = `its options are ${names.join(', ')}`;
  if (typeof value !== 'object' || value === null || Array.isArray(value))
    return [`${label}: ${formatArgument(value)} is not an object; ${expected}`];
  return Object.entries(value).flatMap(([key, option]: [string, unknown]) => {
    const nearest = nearestName(key, names);
    const optionRule =
      rules.get(key) ?? (nearest === undefined ? expected : `did you mean "${nearest}"?`);
    return listUnused(option, optionRule, value, `the option "${path}${key}"`, `${path}${key}.`);
  });
}
