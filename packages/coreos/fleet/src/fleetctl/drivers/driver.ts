// The interface through which commands access the cluster. Each driver implements it.
import type { UnitLocation } from '../../api/extensions.js';
import type { Explanation } from '../../engine/explain.js';
import type { NewUnit } from '../../registry/registry.js';
import type { StartRequest, TargetState, UnitState } from '../../model/snapshot.js';
import type { MachineView, UnitView } from '../../model/views.js';

/** On failure, every method rejects with an error whose message is meant for the user. */
export interface FleetDriver {
  /** Lists all units, sorted by name. */
  units(): Promise<readonly UnitView[]>;
  unit(name: string): Promise<UnitView | undefined>;
  /** Returns the states of one unit, or of all units. */
  states(unit?: string): Promise<readonly UnitState[]>;
  machines(): Promise<readonly MachineView[]>;
  /** Creates a unit, or replaces the contents of an existing one. */
  createUnit(unit: NewUnit): Promise<void>;
  /** Resolves to false if the unit does not exist. */
  setTargetState(name: string, state: TargetState): Promise<boolean>;
  /** Starts a unit that is already launched. Resolves to false if the cluster does not support this request. */
  requestStart(name: string, command: StartRequest['command']): Promise<boolean>;
  /** Resolves to false if the unit does not exist. */
  destroyUnit(name: string): Promise<boolean>;
  /**
   * Explains a unit's placement. Resolves to undefined if the unit does not exist or the cluster
   * does not support this request.
   */
  explain(name: string): Promise<Explanation | undefined>;
  /**
   * Streams a unit's status or log from its machine. Resolves to undefined if the cluster does not
   * support this request.
   */
  report(location: UnitLocation, report: ReportRequest): Promise<AsyncIterable<string> | undefined>;
  close(): void;
}

export type ReportRequest =
  | { readonly kind: 'status' }
  | { readonly kind: 'log'; readonly lines: number; readonly follow: boolean };
