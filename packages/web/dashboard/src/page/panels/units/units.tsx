// The fleet panel, which shows each unit's desired state and its actual state on each machine.
import type { FleetStatus } from '@corral/cluster';
import { shellQuote } from '@corral/kit/page';
import { Fragment } from 'preact';
import { EmptyState, ErrorMessage, Loading } from '../../common/components.js';
import { formatCorralCommand } from '../corral-command.js';
import { usePolling } from '../use-polling.js';
import { buildUnitGrid, mergeCells, sortBySeverity, summarizeUnits } from './grid.js';
import type { Cell, UnitHealth, UnitRow } from './grid.js';

/** With more machines, they share one column, and the units that need attention come first. */
const machineColumnsMax = 12;

const healthIcons: Readonly<Record<UnitHealth, string>> = {
  good: '●',
  off: '○',
  busy: '◐',
  bad: '✕',
};

export function UnitsPanel() {
  const { value: fleet, error } = usePolling<FleetStatus | null>('api/v1/fleet');
  if (fleet === undefined) return <Loading error={error} />;
  if (fleet === null || (fleet.nodes.length === 0 && fleet.units.length === 0)) return <NoFleet />;
  const rows = buildUnitGrid(fleet);
  return (
    <div class="panel units">
      <ErrorMessage error={error} />
      {rows.length === 0 ? (
        <EmptyState>
          fleet runs on {fleet.nodes.join(', ')} and has no units yet. To start one:{' '}
          <code>{formatCorralCommand('fleetctl', 'start web.service')}</code>
        </EmptyState>
      ) : (
        <>
          <h2>{summarizeUnits(rows)}</h2>
          <Grid machines={fleet.nodes} rows={rows} />
        </>
      )}
    </div>
  );
}

function NoFleet() {
  return (
    <EmptyState>
      No node runs fleet, the unit scheduler. To boot a cluster with fleet, run{' '}
      <code>corral up --preset production</code>, or use a cloud-config that starts{' '}
      <code>fleet.service</code>. See docs/components/fleet.md.
    </EmptyState>
  );
}

type GridProps = { readonly machines: readonly string[]; readonly rows: readonly UnitRow[] };

function Grid({ machines, rows }: GridProps) {
  const isMerged = machines.length > machineColumnsMax;
  const columns = isMerged ? ['State'] : machines;
  const sortedRows = isMerged ? sortBySeverity(rows) : rows;
  return (
    <div class="scroller card" role="region" aria-label="Units by machine" tabIndex={0}>
      <table>
        <thead>
          <tr>
            <th scope="col">Unit</th>
            <th scope="col">Desired state</th>
            {columns.map((column) => (
              <th scope="col" key={column}>
                {column}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {sortedRows.map(({ name, desiredState, health, reason, duplicatedOn, cells }) => (
            <Fragment key={name}>
              <tr class={(reason ?? duplicatedOn) === undefined ? undefined : 'explained'}>
                <th scope="row">{name}</th>
                <td class="aside">{desiredState}</td>
                {isMerged ? (
                  <td>
                    {mergeCells(cells, machines).map((cell) => (
                      <div key={cell.label}>
                        <UnitState {...cell} />
                      </div>
                    ))}
                  </td>
                ) : (
                  cells.map((cell, index) => (
                    <td key={machines[index]}>{cell !== undefined && <UnitState {...cell} />}</td>
                  ))
                )}
              </tr>
              {duplicatedOn !== undefined && (
                <tr>
                  <td colSpan={columns.length + 2}>
                    <p class="why">
                      <UnitState health={health} label="duplicated" />: running on{' '}
                      {duplicatedOn.join(', ')}, but should run on only one node.
                    </p>
                  </td>
                </tr>
              )}
              {reason !== undefined && (
                <tr>
                  <td colSpan={columns.length + 2}>
                    <p class="why">
                      <UnitState health={health} label="not running" />: {reason}.{' '}
                      <code>{formatCorralCommand('fleetctl', `explain ${shellQuote(name)}`)}</code>
                    </p>
                  </td>
                </tr>
              )}
            </Fragment>
          ))}
        </tbody>
      </table>
    </div>
  );
}

function UnitState({ health, label }: Cell) {
  return (
    <span class={`state ${health}`}>
      <span aria-hidden="true">{healthIcons[health]}</span> {label}
    </span>
  );
}
