// The API's unit resources, which list, read, create, update and destroy units.
import { FleetError } from '../model/errors.js';
import type { Registry } from '../registry/registry.js';
import { targetStates } from '../model/snapshot.js';
import type { TargetState } from '../model/snapshot.js';
import { validateUnitName } from '../model/unit-name.js';
import { unitFile } from '../model/unit-text.js';
import type { UnitOption } from '../model/unit-text.js';
import { unitView, unitViews } from '../model/views.js';
import { asObject, optionsFromJson, parseTargetState, unitToJson, omitEmpty } from './json.js';
import { paginate } from './pagination.js';
import type { RecentStops } from './recent-stops.js';
import { parseJsonBody, errorResponse } from './resource.js';
import type { ApiResponse, ApiRequest, Resource } from './resource.js';
import type { SnapshotProvider } from './snapshot-provider.js';

export const unitNotFound = errorResponse(404, 'unit does not exist');

export function unitResources(
  registry: Pick<Registry, 'createUnit' | 'setTargetState' | 'destroyUnit'>,
  snapshots: SnapshotProvider,
  stops: RecentStops,
  pageLimit: number,
): readonly Resource[] {
  const list = (request: ApiRequest): Promise<ApiResponse> =>
    snapshots.respond(request, (snapshot) => {
      const page = paginate(unitViews(snapshot), request.query, pageLimit);
      if (typeof page === 'string') return errorResponse(400, page);
      const units = page.items.map(unitToJson);
      return { status: 200, json: omitEmpty({ nextPageToken: page.next, units }) };
    });
  const get = (request: ApiRequest): Promise<ApiResponse> =>
    snapshots.respond(request, (snapshot) => {
      const job = snapshot.jobs.get(request.unit);
      if (job === undefined) return unitNotFound;
      return { status: 200, json: unitToJson(stops.adjustForRead(unitView(snapshot, job))) };
    });
  return [
    {
      path: '/units',
      methods: { GET: list },
      unsupportedMethod: errorResponse(405, 'only GET supported against this resource'),
    },
    {
      path: '/units/:unit',
      methods: {
        GET: get,
        PUT: (request) => put(request, registry, snapshots, stops),
        DELETE: async ({ unit }) =>
          (await registry.destroyUnit(unit)) ? { status: 204 } : unitNotFound,
      },
      unsupportedMethod: errorResponse(
        405,
        'only GET, PUT and DELETE supported against this resource',
      ),
    },
  ];
}

/** Creates a unit, replaces its text, or only changes its desired state. */
async function put(
  request: ApiRequest,
  registry: Pick<Registry, 'createUnit' | 'setTargetState'>,
  snapshots: SnapshotProvider,
  stops: RecentStops,
): Promise<ApiResponse> {
  const update = parseUnitUpdate(request);
  if ('status' in update) return update;
  const { options, targetState } = update;
  const name = request.unit;
  const job = (await snapshots.fetch()).jobs.get(name);
  if (job === undefined && options.length === 0) {
    return errorResponse(409, 'unit does not exist and options field empty');
  }
  const hasNewText = options.length > 0 && unitFile(options).hash !== job?.file.hash;
  if (!hasNewText && targetState === undefined) {
    return errorResponse(409, 'must provide DesiredState to update existing unit');
  }
  try {
    if (hasNewText) {
      await registry.createUnit({ name, options, targetState: targetState ?? 'inactive' });
      return { status: 201 };
    }
    if (job !== undefined && targetState !== undefined) stops.record(job, targetState);
    const exists = await registry.setTargetState(name, targetState ?? 'inactive');
    return exists ? { status: 204 } : unitNotFound;
  } catch (error) {
    if (error instanceof FleetError) return errorResponse(400, error.message);
    throw error;
  }
}

type UnitUpdate = {
  readonly options: readonly UnitOption[];
  readonly targetState: TargetState | undefined;
};

/** Returns the parsed body of a PUT, or an error response. */
function parseUnitUpdate({ unit, body, contentTypes }: ApiRequest): UnitUpdate | ApiResponse {
  const [contentType] = contentTypes;
  if (contentType === undefined || contentTypes.length > 1) {
    return errorResponse(415, `expected 1 Content-Type, got ${contentTypes.length}`);
  }
  if (contentType.split(';')[0]?.trim() !== 'application/json') {
    return errorResponse(415, 'only acceptable Content-Type is application/json');
  }
  const decodeError = (reason: string): ApiResponse =>
    errorResponse(400, `unable to decode body: ${reason}`);
  const parsed = parseJsonBody(body);
  if (typeof parsed === 'string') return decodeError(parsed);
  const json = asObject(parsed.value);
  if (json === undefined) return decodeError('it is not an object');
  const { name = '', desiredState = '' } = json;
  if (name !== '' && name !== unit) {
    const [inUrl, inBody] = [JSON.stringify(unit), JSON.stringify(name)];
    return errorResponse(
      400,
      `name in URL ${inUrl} differs from unit name in request body ${inBody}`,
    );
  }
  const problem = validateUnitName(unit);
  if (problem !== undefined) return errorResponse(400, problem);
  const options = optionsFromJson(json['options']);
  if (options === undefined) {
    return decodeError('options must be a list of objects with section, name and value');
  }
  const targetState = parseTargetState(desiredState);
  if (targetState === undefined && desiredState !== '') {
    const validStates = targetStates.join(', ');
    return errorResponse(
      400,
      `invalid desiredState ${JSON.stringify(desiredState)}: must be one of ${validStates}`,
    );
  }
  return { options, targetState };
}
