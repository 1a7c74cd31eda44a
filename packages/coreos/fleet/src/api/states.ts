// The API's resources for the systemd states of units.
import type { Snapshot, UnitState } from '../model/snapshot.js';
import { allStates } from '../model/views.js';
import { stateToJson, omitEmpty } from './json.js';
import { paginate } from './pagination.js';
import { errorResponse } from './resource.js';
import type { Resource } from './resource.js';
import type { SnapshotProvider } from './snapshot-provider.js';
import { unitNotFound } from './units.js';

export function stateResources(
  snapshots: SnapshotProvider,
  pageLimit: number,
): readonly Resource[] {
  const onlyGet = errorResponse(405, 'only GET supported against this resource');
  return [
    {
      path: '/state',
      methods: {
        GET: (request) =>
          snapshots.respond(request, (snapshot) => {
            const { query } = request;
            const matchesFilter = (key: string, value: string): boolean =>
              [null, '', value].includes(query.get(key));
            const states = allStates(snapshot).filter(
              ({ unit, machineId }) =>
                matchesFilter('unitName', unit) && matchesFilter('machineID', machineId),
            );
            const page = paginate(states, query, pageLimit);
            if (typeof page === 'string') return errorResponse(400, page);
            const json = { nextPageToken: page.next, states: page.items.map(stateToJson) };
            return { status: 200, json: omitEmpty(json) };
          }),
      },
      unsupportedMethod: onlyGet,
    },
    {
      path: '/state/:unit',
      methods: {
        GET: (request) =>
          snapshots.respond(request, (snapshot) => {
            const state = findUnitState(snapshot, request.unit);
            if (state !== undefined) return { status: 200, json: stateToJson(state) };
            // Return an empty object for an existing unit that has no state yet. fleetctl 1.0 polls this
            // route while a unit is starting, and crashes on a 404.
            return snapshot.jobs.has(request.unit) ? { status: 200, json: {} } : unitNotFound;
          }),
      },
      unsupportedMethod: onlyGet,
    },
  ];
}

/**
 * Returns a unit's state on its target machine, ignoring any state left over on a previous machine.
 * Without a target, returns the first state found.
 */
function findUnitState({ jobs, states }: Snapshot, unit: string): UnitState | undefined {
  const byMachine = states.get(unit);
  const target = jobs.get(unit)?.target;
  return target === undefined ? byMachine?.values().next().value : byMachine?.get(target);
}
