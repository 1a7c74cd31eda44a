// Validates faults that arrive as JSON from a command or the dashboard.
import { ClusterError } from '@corral/kit';
import { fields, integerIn, numberIn, oneOf, textMatching, validateJson } from '@corral/kit/schema';
import * as v from 'valibot';
import {
  faultKinds,
  getDescriptor,
  isClusterKind,
  isLinkKind,
  isNodeKind,
  listClientPeers,
  listParameters,
  nodeFaults,
  toParameterSchema,
} from './faults.js';
import type {
  Fault,
  FaultParameter,
  LinkFaultKind,
  NodeFaultKind,
  ParameterValues,
} from './faults.js';

/**
 * Validates a fault in its JSON form. Throws `ClusterError` E_CONFIG, naming the field that is missing or
 * invalid.
 */
export function parseFault(value: unknown): Fault {
  const read = <Entries extends v.ObjectEntries>(entries: Entries) =>
    validateJson(fields(entries), value, { createError: createFaultError });
  const { kind, published, unit } = read({
    kind: oneOf(faultKinds),
    published: v.optional(v.boolean()),
    unit: v.optional(unitSchema()),
  });
  if (unit !== undefined && (!isNodeKind(kind) || nodeFaults[kind].unitHelp === undefined))
    throw createFaultError(`"kind" must be kill or pause if "unit" is set, but got "${kind}"`);
  const { links } = isLinkKind(kind) ? read({ links: linksSchema() }) : { links: [] };
  if (published === true && listClientPeers(links).length === 0)
    throw createFaultError(
      '"published" needs a link with client at one end, such as client:w1, because only the host uses published ports',
    );
  if (isClusterKind(kind)) return { kind };
  const values = parseValues(kind, value);
  const node = textMatching(/^[^,]+(,[^,]+)*$/, 'a node name, or several separated by commas');
  const target = isNodeKind(kind) ? read({ node }) : { links };
  return {
    kind,
    ...target,
    ...values,
    ...(unit && { unit }),
    ...(published && { published }),
  } as Fault;
}

export function parseValues(
  kind: NodeFaultKind | LinkFaultKind,
  fault: unknown,
  createError: (problem: string) => Error = createFaultError,
): ParameterValues {
  const entries = listParameters(kind).map(([name, parameter]) => {
    const schema = valueSchema(parameter);
    return [name, parameter.isOptional === true ? v.optional(schema) : schema] as const;
  });
  const values = validateJson(fields(Object.fromEntries(entries)), fault, { createError });
  const problem = getDescriptor(kind).findProblem?.(values, (name) => `"${name}"`);
  if (problem === undefined) return values;
  throw createError(problem);
}

/** As in systemctl, a name without a suffix gets `.service`. */
function unitSchema() {
  const pattern = /^(?!.*\.(socket|timer|path|mount|target|slice|scope)$)\w[\w:.@\\-]{0,254}$/;
  return v.pipe(
    textMatching(pattern, 'the name of one service, such as db.service'),
    v.transform((unit) => (unit.endsWith('.service') ? unit : `${unit}.service`)),
  );
}

function linksSchema() {
  const end = textMatching(/./s, 'a node name');
  const link = v.pipe(
    fields({ from: end, to: end }),
    v.check(({ from, to }) => from !== to, 'a link with two different ends'),
  );
  const expected = 'a list like [{"from":"n1","to":"n2"}]';
  return v.pipe(v.array(link, expected), v.nonEmpty(expected));
}

function valueSchema(parameter: FaultParameter): v.GenericSchema<number | boolean | string> {
  const { type, enum: choices, minimum = 0, maximum } = toParameterSchema(parameter);
  if (type === 'boolean') return v.boolean();
  if (type === 'string') return choices === undefined ? v.string() : oneOf(choices);
  return type === 'integer' ? integerIn(minimum, maximum) : numberIn(minimum, maximum);
}

function createFaultError(problem: string): ClusterError {
  return new ClusterError('E_CONFIG', `invalid fault: ${problem}`);
}
