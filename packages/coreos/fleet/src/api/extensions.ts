// Extensions to fleet's API. They are served under /ext/v1, so they cannot collide with fleet's paths.
import { Readable } from 'node:stream';
import { explainUnit } from '../engine/explain.js';
import { FleetError } from '../model/errors.js';
import type { Registry } from '../registry/registry.js';
import type { StartRequest } from '../model/snapshot.js';
import { explanationToJson } from './json.js';
import { errorResponse } from './resource.js';
import type { ApiResponse, ApiRequest, Resource } from './resource.js';
import type { SnapshotProvider } from './snapshot-provider.js';
import { unitNotFound } from './units.js';

/**
 * Fetches a unit's status and log from the machine that it runs on. The methods resolve with
 * undefined if that machine does not serve them.
 */
export interface UnitReports {
  /** The output of `systemctl status`. */
  status(location: UnitLocation, signal: AbortSignal): Promise<string | undefined>;
  /** Yields the last lines, each with its newline. With `follow`, also yields new lines until `signal` aborts. */
  log(location: UnitLocation, options: LogOptions): Promise<AsyncIterable<string> | undefined>;
}

export type LogOptions = {
  readonly lines: number;
  readonly follow: boolean;
  readonly signal: AbortSignal;
};

export type UnitLocation = { readonly unit: string; readonly machineId: string };

const onlyGet = errorResponse(405, 'only GET supported against this resource');

/** Starts or restarts units that are already launched, including global ones. */
export function startResources(registry: Pick<Registry, 'startUnit'>): readonly Resource[] {
  const start =
    (command: StartRequest['command']) =>
    async ({ unit }: ApiRequest): Promise<ApiResponse> => {
      try {
        const generation = await registry.startUnit(unit, command);
        return generation === undefined ? unitNotFound : { status: 202, json: { generation } };
      } catch (error) {
        if (error instanceof FleetError) return errorResponse(400, error.message);
        throw error;
      }
    };
  return (['start', 'restart'] as const).map((command) => ({
    path: `/units/:unit/${command}`,
    methods: { POST: start(command) },
    unsupportedMethod: errorResponse(405, 'only POST supported against this resource'),
  }));
}

/** Explains why a unit is placed where it is, and not elsewhere. */
export function explainResource(snapshots: SnapshotProvider): Resource {
  return {
    path: '/units/:unit/explain',
    methods: {
      GET: (request) =>
        snapshots.respond(request, (snapshot) => {
          const explanation = explainUnit(snapshot, request.unit);
          return explanation === undefined
            ? unitNotFound
            : { status: 200, json: explanationToJson(explanation) };
        }),
    },
    unsupportedMethod: onlyGet,
  };
}

export function reportResources(
  reports: UnitReports,
  snapshots: SnapshotProvider,
): readonly Resource[] {
  /**
   * Fetches a report from the machine in the `machineID` query parameter, or else from the one that
   * the unit is scheduled on.
   */
  const respondWithReport = async (
    { unit, query }: ApiRequest,
    report: (location: UnitLocation) => Promise<string | AsyncIterable<string> | undefined>,
  ): Promise<ApiResponse> => {
    const job = (await snapshots.fetch()).jobs.get(unit);
    if (job === undefined) return unitNotFound;
    const machineId = query.get('machineID') ?? job.target;
    if (machineId !== undefined) {
      const text = await report({ unit, machineId });
      // The machine serves no reports. A 404 makes clients fall back to another way of reaching it.
      if (text === undefined) return errorResponse(404);
      return { status: 200, text: typeof text === 'string' ? text : Readable.from(text) };
    }
    return errorResponse(
      409,
      job.requirements.isGlobal
        ? 'a global unit runs on many machines: specify one with machineID='
        : 'unit is not placed on any machine',
    );
  };
  return [
    {
      path: '/units/:unit/status',
      methods: {
        GET: (request) =>
          respondWithReport(request, (location) => reports.status(location, request.signal)),
      },
      unsupportedMethod: onlyGet,
    },
    {
      path: '/units/:unit/log',
      methods: {
        GET: (request) => {
          const { query, signal } = request;
          const lines = query.get('lines') ?? '10';
          if (!/^\d{1,9}$/.test(lines)) {
            return Promise.resolve(
              errorResponse(400, `lines is not a number: ${JSON.stringify(lines)}`),
            );
          }
          const options = { lines: Number(lines), follow: query.get('follow') === 'true', signal };
          return respondWithReport(request, (location) => reports.log(location, options));
        },
      },
      unsupportedMethod: onlyGet,
    },
  ];
}
