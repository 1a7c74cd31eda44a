// The user's units and the published ports, with or without fleet.
import { foldUserUnits, formatUserUnitState } from '@corral/cluster/status';
import { clusterState } from '../common/state.js';

export function Application() {
  const { nodes = [], publishedPorts = [] } = clusterState.value?.status ?? {};
  const groups = foldUserUnits(nodes);
  if (groups.length + publishedPorts.length === 0) return null;
  return (
    <section class="card application" aria-label="Application" tabIndex={0}>
      <h2>Application</h2>
      {groups.length > 0 && (
        <table>
          <thead>
            <tr>
              <th scope="col">Unit</th>
              <th scope="col">State</th>
              <th scope="col">Restarts</th>
              <th scope="col">Nodes</th>
            </tr>
          </thead>
          <tbody>
            {groups.map((group) => (
              <tr key={`${group.name} ${group.nodes}`}>
                <th scope="row">{group.name}</th>
                <td class={group.problem && 'unit-problem'}>{formatUserUnitState(group)}</td>
                <td>{group.restarts ?? '-'}</td>
                <td>{group.nodes}</td>
              </tr>
            ))}
          </tbody>
        </table>
      )}
      {publishedPorts.length > 0 && (
        <ul aria-label="Published ports">
          {publishedPorts.map(({ node, port, hostPort, problem }) => {
            const state = nodes.find(({ name }) => name === node)?.state ?? 'stopped';
            const note = state === 'running' ? problem : `${node} is ${state}`;
            return (
              <li key={hostPort}>
                <code>localhost:{hostPort}</code> → {node}:{port}
                {note !== undefined && ` (${note})`}
              </li>
            );
          })}
        </ul>
      )}
    </section>
  );
}
