// The fleet panel, which shows each unit's desired state and its actual state on each machine.
import type { FleetStatus } from '@corral/cluster';
import { shellQuote } from '@corral/kit/page';
import { Fragment } from 'preact';
import { Empty, ErrorLine, Waiting } from '../../common/pieces.js';
import { corral } from '../corral.js';
import { useAnswer } from '../use-answer.js';
import { gridOf, summaryOf } from './grid.js';
import type { Cell, Look, UnitRow } from './grid.js';

const healthIcons: Readonly<Record<Look, string>> = { good: '●', off: '○', busy: '◐', bad: '✕' };

export function Units() {
  const { value: fleet, error } = useAnswer<FleetStatus | null>('api/v1/fleet');
  if (fleet === undefined) return <Waiting error={error} />;
  if (fleet === null || (fleet.nodes.length === 0 && fleet.units.length === 0)) return <NoFleet />;
  const rows = gridOf(fleet);
  return (
    <div class="panel units">
      <ErrorLine error={error} />
      {rows.length === 0 ? (
        <Empty>
          fleet runs on {fleet.nodes.join(', ')} and has no units yet. To start one:{' '}
          <code>{corral('fleetctl', 'start web.service')}</code>
        </Empty>
      ) : (
        <>
          <h2>{summaryOf(rows)}</h2>
          <Grid machines={fleet.nodes} rows={rows} />
        </>
      )}
    </div>
  );
}

function NoFleet() {
  return (
    <Empty>
      No node runs fleet, the unit scheduler. To boot a cluster with fleet, run{' '}
      <code>corral up --preset production</code>, or use a cloud-config that starts{' '}
      <code>fleet.service</code>. See docs/fleet.md.
    </Empty>
  );
}

type GridProps = { readonly machines: readonly string[]; readonly rows: readonly UnitRow[] };

function Grid({ machines, rows }: GridProps) {
  return (
    <div class="scroller card" role="region" aria-label="Units by machine" tabIndex={0}>
      <table>
        <thead>
          <tr>
            <th scope="col">Unit</th>
            <th scope="col">Desired state</th>
            {machines.map((machine) => (
              <th scope="col" key={machine}>
                {machine}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map(({ name, wanted: desiredState, look: health, why: reason, cells }) => (
            <Fragment key={name}>
              <tr class={reason === undefined ? undefined : 'explained'}>
                <th scope="row">{name}</th>
                <td class="aside">{desiredState}</td>
                {cells.map((cell, index) => (
                  <td key={machines[index]}>{cell !== undefined && <UnitState {...cell} />}</td>
                ))}
              </tr>
              {reason !== undefined && (
                <tr>
                  <td colSpan={machines.length + 2}>
                    <p class="why">
                      <UnitState look={health} words="not running" />: {reason}.{' '}
                      <code>{corral('fleetctl', `explain ${shellQuote(name)}`)}</code>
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

function UnitState({ look: health, words: label }: Cell) {
  return (
    <span class={`state ${health}`}>
      <span aria-hidden="true">{healthIcons[health]}</span> {label}
    </span>
  );
}
