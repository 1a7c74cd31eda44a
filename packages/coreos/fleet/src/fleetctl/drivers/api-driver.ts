// The driver for --driver=API, which reaches the cluster through a fleetd (the original or ours).
import { text } from 'node:stream/consumers';
import type { UnitLocation } from '../../api/extensions.js';
import {
  asObject,
  explanationFromJson,
  machineFromJson,
  unitFromJson,
  unitStateFromJson,
} from '../../api/json.js';
import type { Explanation } from '../../engine/explain.js';
import { FleetError } from '../../model/errors.js';
import type { NewUnit } from '../../registry/registry.js';
import type { StartRequest, TargetState, UnitState } from '../../model/snapshot.js';
import type { MachineView, UnitView } from '../../model/views.js';
import type { BufferedResponse, FleetApiClient } from '../../api/api-client.js';
import type { FleetDriver, ReportRequest } from './driver.js';

type ApiDriverEvents = {
  /** Called once, for the first response with stale data. `age` is in seconds. */
  readonly onStale: (age: string) => void;
  readonly onClose: () => void;
};

export class ApiDriver implements FleetDriver {
  readonly #client: FleetApiClient;
  readonly #signal: AbortSignal;
  readonly #events: ApiDriverEvents;
  #hasReportedStale = false;

  /** Aborting `signal` ends any log that is being followed. */
  constructor(client: FleetApiClient, signal: AbortSignal, events: ApiDriverEvents) {
    this.#client = client;
    this.#signal = signal;
    this.#events = events;
  }

  units(): Promise<readonly UnitView[]> {
    return this.#list('units', 'units', unitFromJson);
  }

  async unit(name: string): Promise<UnitView | undefined> {
    const response = await this.#client.request('GET', unitPath(name));
    return isMissing(response) ? undefined : this.#parseResponse(response, unitFromJson);
  }

  /**
   * Always uses the list endpoint, because fleet 1.0's endpoint for a single unit cannot report
   * that the unit has no state.
   */
  states(unit?: string): Promise<readonly UnitState[]> {
    const query = unit === undefined ? {} : { unitName: unit };
    return this.#list('state', 'states', unitStateFromJson, query);
  }

  machines(): Promise<readonly MachineView[]> {
    return this.#list('machines', 'machines', machineFromJson);
  }

  async createUnit({ name, options, targetState: desiredState }: NewUnit): Promise<void> {
    const body = { desiredState, name, options };
    this.#throwIfError(await this.#client.request('PUT', unitPath(name), body));
  }

  async setTargetState(name: string, desiredState: TargetState): Promise<boolean> {
    const response = await this.#client.request('PUT', unitPath(name), { desiredState, name });
    // For an unknown unit, fleet takes this request as an attempt to create a unit without
    // contents, and responds with 409.
    if (isMissing(response) || response.status === 409) return false;
    this.#throwIfError(response);
    return true;
  }

  async requestStart(name: string, command: StartRequest['command']): Promise<boolean> {
    const response = await this.#client.request('POST', extensionPath(name, command));
    if (isUnknownPath(response)) return false;
    this.#throwIfError(response);
    return true;
  }

  async destroyUnit(name: string): Promise<boolean> {
    const response = await this.#client.request('DELETE', unitPath(name));
    if (isMissing(response)) return false;
    this.#throwIfError(response);
    return true;
  }

  async explain(name: string): Promise<Explanation | undefined> {
    const response = await this.#client.request('GET', extensionPath(name, 'explain'));
    return response.status === 404 ? undefined : this.#parseResponse(response, explanationFromJson);
  }

  async report(
    { unit, machineId }: UnitLocation,
    report: ReportRequest,
  ): Promise<AsyncIterable<string> | undefined> {
    const query = new URLSearchParams({ machineID: machineId });
    if (report.kind === 'log') {
      query.set('lines', String(report.lines));
      query.set('follow', String(report.follow));
    }
    const path = `${extensionPath(unit, report.kind)}?${query.toString()}`;
    const stream = await this.#client.requestStream('GET', path, { signal: this.#signal });
    if (stream.statusCode === 200) return stream.setEncoding('utf8') as AsyncIterable<string>;
    const response = { status: stream.statusCode ?? 0, age: undefined, body: await text(stream) };
    if (!isUnknownPath(response)) this.#throwIfError(response);
    return undefined;
  }

  close(): void {
    this.#client.close();
    this.#events.onClose();
  }

  async #list<T>(
    resource: string,
    field: string,
    readItem: (json: unknown) => T | undefined,
    filter: Readonly<Record<string, string>> = {},
  ): Promise<readonly T[]> {
    const items: T[] = [];
    let token: unknown;
    do {
      const query = new URLSearchParams(filter);
      if (typeof token === 'string') query.set('nextPageToken', token);
      const path = `/fleet/v1/${resource}${query.size === 0 ? '' : `?${query.toString()}`}`;
      const page = this.#parseResponse(await this.#client.request('GET', path), asObject);
      const pageItems: unknown = page[field] ?? [];
      if (Array.isArray(pageItems))
        items.push(...pageItems.flatMap((item) => readItem(item) ?? []));
      token = page['nextPageToken'];
    } while (token !== undefined);
    return items;
  }

  #parseResponse<T>(response: BufferedResponse, readJson: (json: unknown) => T | undefined): T {
    this.#throwIfError(response);
    if (response.age !== undefined && !this.#hasReportedStale) {
      this.#hasReportedStale = true;
      this.#events.onStale(response.age);
    }
    const value = readJson(tryParseJson(response.body));
    if (value !== undefined) return value;
    throw this.#apiError(`${response.status} with ${JSON.stringify(response.body.slice(0, 200))}`);
  }

  #throwIfError(response: BufferedResponse): void {
    if (response.status < 300) return;
    const { status, body } = response;
    const message = parseErrorMessage(response);
    if (message !== undefined) throw this.#apiError(`${status}: ${message}`);
    const hint = /^404 page not found/.test(body) ? '. For etcd, add --driver=etcd' : '';
    throw this.#apiError(`${status} with ${JSON.stringify(body.slice(0, 200))}${hint}`);
  }

  #apiError(description: string): FleetError {
    return new FleetError('E_FLEET_API', `fleetd at ${this.#client.name} returned ${description}`);
  }
}

function unitPath(name: string): string {
  return `/fleet/v1/units/${encodeURIComponent(name)}`;
}

function extensionPath(name: string, action: string): string {
  return `/ext/v1/units/${encodeURIComponent(name)}/${action}`;
}

/** Returns undefined if the body is not a fleet API error. */
function parseErrorMessage({ body }: BufferedResponse): string | undefined {
  const message = asObject(asObject(tryParseJson(body))?.['error'])?.['message'];
  return typeof message === 'string' ? message : undefined;
}

/** Whether the API knows the path but the resource does not exist. */
function isMissing(response: BufferedResponse): boolean {
  return response.status === 404 && (parseErrorMessage(response) ?? '') !== '';
}

function isUnknownPath(response: BufferedResponse): boolean {
  return response.status === 404 && !isMissing(response);
}

function tryParseJson(text: string): unknown {
  try {
    return JSON.parse(text) as unknown;
  } catch {
    return undefined;
  }
}
