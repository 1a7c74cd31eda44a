// Validates faults that arrive as JSON from a command or the dashboard.
import { ClusterError } from '@corral/kit';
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
  DirectedLink,
  Fault,
  FaultParameter,
  LinkFaultKind,
  NodeFaultKind,
  ParameterValues,
} from './faults.js';

type Fields = Readonly<Record<string, unknown>>;

/**
 * Validates a fault in its JSON form. Throws `ClusterError` E_CONFIG, naming the field that is missing or
 * invalid.
 */
export function parseFault(value: unknown): Fault {
  const fields = isRecord(value) ? value : {};
  const { kind } = fields;
  const published = parsePublished(fields);
  const unit = parseUnit(fields);
  if (isClusterKind(kind)) return { kind };
  if (!isNodeKind(kind) && !isLinkKind(kind))
    throw createInvalidError('kind', `one of ${faultKinds.join(' ')}`, kind);
  const values = parseValues(kind, fields);
  const target = isNodeKind(kind) ? { node: parseNodeList(fields) } : { links: parseLinks(fields) };
  return { kind, ...target, ...values, ...unit, ...(published && { published }) } as Fault;
}

/** Validates the optional `unit` field. As in systemctl, a name without a suffix gets `.service`. */
function parseUnit({ kind, unit }: Fields): { readonly unit?: string } {
  if (unit === undefined) return {};
  if (!isNodeKind(kind) || nodeFaults[kind].unitHelp === undefined)
    throw createInvalidError('kind', 'kill or pause if "unit" is set', kind);
  const isName = typeof unit === 'string' && /^\w[\w:.@\\-]{0,254}$/.test(unit);
  if (!isName || /\.(socket|timer|path|mount|target|slice|scope)$/.test(unit))
    throw createInvalidError('unit', 'the name of one service, such as db.service', unit);
  return { unit: unit.endsWith('.service') ? unit : `${unit}.service` };
}

function parsePublished(fields: Fields): boolean {
  const { kind, published = false } = fields;
  if (typeof published !== 'boolean')
    throw createInvalidError('published', 'true or false', published);
  if (!published || (isLinkKind(kind) && listClientPeers(parseLinks(fields)).length > 0))
    return published;
  throw new ClusterError(
    'E_CONFIG',
    'invalid fault: "published" needs a link with client at one end, such as client:w1, because only the host uses published ports',
  );
}

export function parseValues(kind: NodeFaultKind | LinkFaultKind, fields: Fields): ParameterValues {
  const values = Object.fromEntries(
    listParameters(kind)
      .filter(([name, { isOptional }]) => isOptional !== true || fields[name] !== undefined)
      .map(([name, parameter]) => [name, parseValue(name, parameter, fields[name])]),
  );
  const problem = getDescriptor(kind).findProblem?.(values, (name) => `"${name}"`);
  if (problem === undefined) return values;
  throw new ClusterError('E_CONFIG', `invalid fault: ${problem}`);
}

function parseLinks(fields: Fields): readonly DirectedLink[] {
  const { links: value } = fields;
  if (!Array.isArray(value) || value.length === 0) {
    throw createInvalidError('links', 'a list like [{"from":"n1","to":"n2"}]', value);
  }
  return value.map((link: unknown) => {
    const linkFields = isRecord(link) ? link : {};
    const parsed = { from: parseNodeName(linkFields, 'from'), to: parseNodeName(linkFields, 'to') };
    if (parsed.from === parsed.to)
      throw createInvalidError('links', 'links with two different ends', link);
    return parsed;
  });
}

function parseNodeList(fields: Fields): string {
  const list = parseNodeName(fields, 'node');
  if (!list.split(',').includes('')) return list;
  throw createInvalidError('node', 'a node name, or several separated by commas', list);
}

function parseNodeName(fields: Fields, name: string): string {
  const value = fields[name];
  if (typeof value !== 'string' || value === '')
    throw createInvalidError(name, 'a node name', value);
  return value;
}

function parseValue(
  name: string,
  parameter: FaultParameter,
  value: unknown,
): number | boolean | string {
  const { type, minimum = 0, maximum = Number.MAX_VALUE } = toParameterSchema(parameter);
  if (type === 'boolean') {
    if (typeof value === 'boolean') return value;
    throw createInvalidError(name, 'true or false', value);
  }
  if (type === 'string') {
    const { choices } = parameter;
    if (typeof value === 'string' && (choices?.includes(value) ?? true)) return value;
    throw createInvalidError(name, choices?.join(' or ') ?? 'a string', value);
  }
  const isInRange = typeof value === 'number' && value >= minimum && value <= maximum;
  if (isInRange && (type === 'number' || Number.isSafeInteger(value))) return value;
  const range =
    maximum === Number.MAX_VALUE ? `of ${minimum} or more` : `from ${minimum} to ${maximum}`;
  throw createInvalidError(name, `a ${type === 'integer' ? 'whole ' : ''}number ${range}`, value);
}

function createInvalidError(name: string, expected: string, value: unknown): ClusterError {
  const actual = value === undefined ? 'nothing' : JSON.stringify(value).slice(0, 100);
  return new ClusterError(
    'E_CONFIG',
    `invalid fault: "${name}" must be ${expected}, but got ${actual}`,
  );
}

function isRecord(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
