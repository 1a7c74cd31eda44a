// Validates faults that arrive as JSON from a command or the dashboard.
import { ClusterError } from '@corral/kit';
import {
  isLinkKind,
  isNodeKind,
  linkFaultKinds,
  linkFaults,
  faultParameters,
  nodeFaultKinds,
  clusterFaultKinds,
} from './faults.js';
import type { FaultSpec, LinkFault, DirectedLink } from './faults.js';

type Fields = Readonly<Record<string, unknown>>;

/** Throws `ClusterError` E_CONFIG, naming the field that is missing or invalid. */
export function parseFault(value: unknown): FaultSpec {
  const fields = isRecord(value) ? value : {};
  const { kind } = fields;
  if (isNodeKind(kind)) return { kind, node: parseNodeName(fields, 'node') };
  if (isLinkKind(kind)) {
    const parameters = linkFaults[kind].measures.flatMap((name) =>
      faultParameters[name].isOptional === true && fields[name] === undefined
        ? []
        : [[name, parseParameter(fields, name)] as const],
    );
    return { kind, links: parseLinks(fields), ...Object.fromEntries(parameters) } as LinkFault;
  }
  if (kind === 'discovery' || kind === 'no-leader') return { kind };
  if (kind === 'clock' || kind === 'disk') return { kind, on: parseNodeName(fields, 'on') };
  const validKinds = [...nodeFaultKinds, ...clusterFaultKinds, ...linkFaultKinds];
  throw createInvalidError('kind', `one of ${validKinds.join(' ')}`, kind);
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

function parseNodeName(fields: Fields, name: string): string {
  const value = fields[name];
  if (typeof value !== 'string' || value === '')
    throw createInvalidError(name, 'a node name', value);
  return value;
}

function parseParameter(fields: Fields, name: keyof typeof faultParameters): number {
  const value = fields[name];
  const { max = Number.MAX_VALUE } = faultParameters[name];
  if (typeof value === 'number' && value >= 0 && value <= max) return value;
  const range = max === Number.MAX_VALUE ? 'of 0 or more' : `from 0 to ${max}`;
  throw createInvalidError(name, `a number ${range}`, value);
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
