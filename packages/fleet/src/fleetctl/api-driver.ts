// The driver for --driver=API, which reaches the cluster through a fleetd (the original or ours).
import { text } from 'node:stream/consumers';
import type { UnitPlace } from '../api/extensions.js';
import { object, readExplanation, readMachine, readUnit, readUnitState } from '../api/forms.js';
import type { Explanation } from '../engine/explain.js';
import { FleetError } from '../model/errors.js';
import type { NewUnit } from '../registry/registry.js';
import type { StartRequest, TargetState, UnitState } from '../model/snapshot.js';
import type { MachineView, UnitView } from '../model/views.js';
import type { ApiAnswer, ApiRequests } from '../api/requests.js';
import type { Fleet, Report } from './fleet.js';

export type ApiDriverEvents = {
  /** Called once, for the first response with stale data. `age` is in seconds. */
  readonly onStale: (age: string) => void;
  readonly onClose: () => void;
};

export class ApiDriver implements Fleet {
  readonly #requests: ApiRequests;
  readonly #signal: AbortSignal;
  readonly #events: ApiDriverEvents;
  #isStaleTold = false;

  /** Aborting `signal` ends any log that is being followed. */
  constructor(requests: ApiRequests, signal: AbortSignal, events: ApiDriverEvents) {
    this.#requests = requests;
    this.#signal = signal;
    this.#events = events;
  }

  units(): Promise<readonly UnitView[]> {
    return this.#list('units', 'units', readUnit);
  }

  async unit(name: string): Promise<UnitView | undefined> {
    const answer = await this.#requests.exchange('GET', unitPath(name));
    return isMissing(answer) ? undefined : this.#read(answer, readUnit);
  }

  /** Filters the list of states, because fleet 1.0 cannot report on a single unit that has no state. */
  states(unit?: string): Promise<readonly UnitState[]> {
    const query = unit === undefined ? {} : { unitName: unit };
    return this.#list('state', 'states', readUnitState, query);
  }

  machines(): Promise<readonly MachineView[]> {
    return this.#list('machines', 'machines', readMachine);
  }

  async createUnit({ name, options, targetState: desiredState }: NewUnit): Promise<void> {
    const body = { desiredState, name, options };
    this.#check(await this.#requests.exchange('PUT', unitPath(name), body));
  }

  async setTargetState(name: string, desiredState: TargetState): Promise<boolean> {
    const answer = await this.#requests.exchange('PUT', unitPath(name), { desiredState, name });
    // fleet treats a state change for an unknown unit as creating one without contents, and
    // responds with 409.
    if (isMissing(answer) || answer.status === 409) return false;
    this.#check(answer);
    return true;
  }

  async startAgain(name: string, command: StartRequest['command']): Promise<boolean> {
    const answer = await this.#requests.exchange('POST', extensionPath(name, command));
    if (isUnknownPath(answer)) return false;
    this.#check(answer);
    return true;
  }

  async destroyUnit(name: string): Promise<boolean> {
    const answer = await this.#requests.exchange('DELETE', unitPath(name));
    if (isMissing(answer)) return false;
    this.#check(answer);
    return true;
  }

  async explain(name: string): Promise<Explanation | undefined> {
    const answer = await this.#requests.exchange('GET', extensionPath(name, 'explain'));
    return answer.status === 404 ? undefined : this.#read(answer, readExplanation);
  }

  async report(
    { unit, machineId }: UnitPlace,
    wanted: Report,
  ): Promise<AsyncIterable<string> | undefined> {
    const query = new URLSearchParams({ machineID: machineId });
    if (wanted.kind === 'log') {
      query.set('lines', String(wanted.lines));
      query.set('follow', String(wanted.follow));
    }
    const path = `${extensionPath(unit, wanted.kind)}?${query.toString()}`;
    const response = await this.#requests.open('GET', path, { signal: this.#signal });
    if (response.statusCode === 200) return response.setEncoding('utf8') as AsyncIterable<string>;
    const answer = { status: response.statusCode ?? 0, age: undefined, body: await text(response) };
    if (!isUnknownPath(answer)) this.#check(answer);
    return undefined;
  }

  close(): void {
    this.#requests.close();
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
      const page = this.#read(await this.#requests.exchange('GET', path), object);
      const all: unknown = page[field] ?? [];
      if (Array.isArray(all)) items.push(...all.flatMap((one) => readItem(one) ?? []));
      token = page['nextPageToken'];
    } while (token !== undefined);
    return items;
  }

  #read<T>(answer: ApiAnswer, readJson: (json: unknown) => T | undefined): T {
    this.#check(answer);
    if (answer.age !== undefined && !this.#isStaleTold) {
      this.#isStaleTold = true;
      this.#events.onStale(answer.age);
    }
    const read = readJson(parsed(answer.body));
    if (read !== undefined) return read;
    throw this.#refused(`${answer.status} with ${JSON.stringify(answer.body.slice(0, 200))}`);
  }

  #check(answer: ApiAnswer): void {
    if (answer.status < 300) return;
    const { status, body } = answer;
    const message = messageOf(answer);
    if (message !== undefined) throw this.#refused(`${status}: ${message}`);
    const hint = /^404 page not found/.test(body) ? '. For etcd, add --driver=etcd' : '';
    throw this.#refused(`${status} with ${JSON.stringify(body.slice(0, 200))}${hint}`);
  }

  #refused(answer: string): FleetError {
    return new FleetError('E_FLEET_API', `fleetd at ${this.#requests.name} returned ${answer}`);
  }
}

function unitPath(name: string): string {
  return `/fleet/v1/units/${encodeURIComponent(name)}`;
}

function extensionPath(name: string, what: string): string {
  return `/ext/v1/units/${encodeURIComponent(name)}/${what}`;
}

/** Returns undefined if the body is not a fleet API error. */
function messageOf({ body }: ApiAnswer): string | undefined {
  const message = object(object(parsed(body))?.['error'])?.['message'];
  return typeof message === 'string' ? message : undefined;
}

/** Whether the API knows the path but the resource does not exist. */
function isMissing(answer: ApiAnswer): boolean {
  return answer.status === 404 && (messageOf(answer) ?? '') !== '';
}

function isUnknownPath(answer: ApiAnswer): boolean {
  return answer.status === 404 && !isMissing(answer);
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text) as unknown;
  } catch {
    return undefined;
  }
}
