// Reads the options that set a fault's parameters, such as `--delay` or `--loss`.
import { getDescriptor, isTextType, listParameters, parameterTypes } from '@corral/check/faults';
import type {
  FaultParameter,
  LinkFaultKind,
  NodeFaultKind,
  ParameterValues,
} from '@corral/check/faults';
import { UsageError } from '../render/error.js';

/**
 * Returns the fault's parameters, both parsed (`values`) and as written on the command line (`texts`). Both
 * objects are keyed by the parameter's field name in JSON. Throws UsageError.
 */
export function readFaultParameters(
  kind: NodeFaultKind | LinkFaultKind,
  flags: Readonly<Record<string, unknown>>,
): { readonly values: ParameterValues; readonly texts: Readonly<Record<string, string>> } {
  const texts: Record<string, string> = {};
  const values: Record<string, ParameterValues[string]> = {};
  const defaults: Record<string, number> = {};
  for (const [name, parameter] of listParameters(kind)) {
    const text = flags[parameter.flag];
    if (parameter.isOptional !== true) defaults[name] = 0;
    if (text === true) values[name] = true;
    if (typeof text !== 'string' || parameter.value === 'switch') continue;
    texts[name] = text;
    values[name] = isTextType(parameter.value)
      ? parseText(parameter, text)
      : parseValue(parameter, parameterTypes[parameter.value], text);
  }
  const descriptor = getDescriptor(kind);
  const problem = descriptor.findProblem?.(
    values,
    (name) => `--${descriptor.parameters[name]?.flag ?? name}`,
  );
  if (problem !== undefined) throw new UsageError(problem);
  return { values: { ...defaults, ...values }, texts };
}

function parseText({ flag, choices }: FaultParameter, text: string): string {
  if (choices === undefined || choices.includes(text)) return text;
  throw new UsageError(`--${flag} ${text}: expected ${choices.join(' or ')}`);
}

function parseValue(
  { flag, max = Infinity }: FaultParameter,
  type: (typeof parameterTypes)[keyof typeof parameterTypes],
  text: string,
): number {
  const value = type.parse(text);
  if (value === undefined) throw new UsageError(`--${flag} ${text}: expected ${type.expected}`);
  if (Math.abs(value) <= max) return value;
  throw new UsageError(`--${flag} ${text}: the maximum is ${type.format(max)}`);
}
