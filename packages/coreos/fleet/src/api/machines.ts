// The API's machine resources, which list machines and change their metadata.
import type { Registry } from '../registry/registry.js';
import { machineToJson, asObject, omitEmpty } from './json.js';
import { paginate } from './pagination.js';
import { parseJsonBody, errorResponse } from './resource.js';
import type { ApiResponse, ApiRequest, Resource } from './resource.js';
import type { SnapshotProvider } from './snapshot-provider.js';

export function machineResources(
  registry: Pick<Registry, 'setMachineMetadata'>,
  snapshots: SnapshotProvider,
  pageLimit: number,
): readonly Resource[] {
  const list = (request: ApiRequest): Promise<ApiResponse> =>
    snapshots.respond(request, ({ machines }) => {
      const page = paginate([...machines.values()], request.query, pageLimit);
      if (typeof page === 'string') return errorResponse(400, page);
      const json = { machines: page.items.map(machineToJson), nextPageToken: page.next };
      return { status: 200, json: omitEmpty(json) };
    });
  const patch = async ({ body }: ApiRequest): Promise<ApiResponse> => {
    const changes = parseChanges(body);
    if (typeof changes === 'string') return errorResponse(400, changes);
    for (const { machineId, key, value } of changes) {
      await registry.setMachineMetadata(machineId, key, value);
    }
    return { status: 204, headers: { 'Content-Type': 'application/json' } };
  };
  return [
    {
      path: '/machines',
      methods: { GET: list, PATCH: patch },
      unsupportedMethod: errorResponse(405, 'only GET and PATCH supported against this resource'),
    },
  ];
}

type MetadataChange = {
  readonly machineId: string;
  readonly key: string;
  /** Undefined removes the key. */
  readonly value: string | undefined;
};

/** Returns the metadata changes, or an error message for the first invalid one. */
function parseChanges(body: string): readonly MetadataChange[] | string {
  const parsed = parseJsonBody(body);
  if (typeof parsed === 'string') return `unable to decode body: ${parsed}`;
  if (!Array.isArray(parsed.value)) return 'unable to decode body: it is not a list of operations';
  const changes: MetadataChange[] = [];
  for (const operation of parsed.value) {
    const change = parseChange(operation);
    if (typeof change === 'string') return change;
    changes.push(change);
  }
  return changes;
}

function parseChange(operation: unknown): MetadataChange | string {
  const { op, path, value } = asObject(operation) ?? {};
  if (op !== 'add' && op !== 'remove' && op !== 'replace') {
    return 'invalid op: expect add, remove, or replace';
  }
  const match = /^\/([^/]+)\/metadata\/([\w.-]+)$/.exec(typeof path === 'string' ? path : '');
  const [, machineId = '', key = ''] = match ?? [];
  // Reject "." and "..", which would address other keys of the registry.
  if (/^\.{0,2}$/.test(machineId) || /^\.{0,2}$/.test(key)) return 'machine metadata path invalid';
  if (op === 'remove') return { machineId, key, value: undefined };
  // Accept both a plain string, as fleet's documentation shows, and an object with a `value` string, as the
  // original fleet expects.
  const text = asObject(value)?.['value'] ?? value;
  if (typeof text !== 'string' || text === '') {
    return 'invalid value: add and replace require a value';
  }
  return { machineId, key, value: text };
}
