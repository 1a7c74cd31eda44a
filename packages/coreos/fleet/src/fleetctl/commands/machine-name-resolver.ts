// Formats machine names as fleetctl does, as an ID prefix followed by the address.
import type { MachineView } from '../../model/views.js';
import type { FleetDriver } from '../drivers/driver.js';

const idLength = 8;

export function shortId(id: string, isFull = false): string {
  return isFull ? id : `${id.slice(0, idLength)}...`;
}

/** Looks up machines by ID. It caches the machine list, and refetches it at most once per unknown ID. */
export class MachineNameResolver {
  readonly #fleet: Pick<FleetDriver, 'machines'>;
  #cache: ReadonlyMap<string, MachineView> = new Map();
  readonly #fetchedIds = new Set<string>();

  constructor(fleet: Pick<FleetDriver, 'machines'>) {
    this.#fleet = fleet;
  }

  /** Formats the machine's ID, with its address if that is known. */
  async format(id: string, isFull = false): Promise<string> {
    const address = (await this.find(id))?.publicIp ?? '';
    return `${shortId(id, isFull)}${address === '' ? '' : `/${address}`}`;
  }

  async find(id: string): Promise<MachineView | undefined> {
    if (!this.#cache.has(id) && !this.#fetchedIds.has(id)) {
      this.#fetchedIds.add(id);
      const machines = await this.#fleet.machines();
      this.#cache = new Map(machines.map((machine) => [machine.id, machine]));
    }
    return this.#cache.get(id);
  }
}
