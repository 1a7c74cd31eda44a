// Chooses the variables that refer to nodes in a generated test. The node that was the leader
// during the recording becomes whichever node is the leader when the test runs. Does no I/O.
import type { NodeStatus } from '@corral/cluster';

export class NodeVariables {
  readonly #central: ReadonlySet<string>;
  readonly #variables = new Map<string, string>();
  readonly #counts = { leader: 0, follower: 0 };

  constructor(nodes: readonly Pick<NodeStatus, 'name' | 'role'>[]) {
    this.#central = new Set(nodes.flatMap(({ name, role }) => (role === 'central' ? [name] : [])));
  }

  /**
   * Returns the statements that declare a variable for each central node in `nodes` that has none
   * yet. If `leader` is in `nodes`, it always gets a new variable, which holds whichever node is
   * the leader at that point in the test.
   */
  bind(nodes: readonly string[], leader: string | null): readonly string[] {
    const central = nodes.filter((node) => this.#central.has(node));
    const lines: string[] = [];
    if (leader !== null && central.includes(leader)) {
      const variable = this.#add(leader, 'leader');
      lines.push(`const ${variable} = await cluster.waitFor.leader();`);
    }
    for (const node of central.filter((name) => !this.#variables.has(name))) {
      const excluded = [...this.#variables.values()];
      const variable = this.#add(node, 'follower');
      lines.push(...declareFollower(variable, excluded));
    }
    return lines;
  }

  /**
   * Returns source code that evaluates to a node's name: `variable.name`, or a string literal for a
   * worker, whose name is the same in every cluster.
   */
  nameExpression(node: string): string {
    const variable = this.#variables.get(node);
    return variable === undefined ? `'${node}'` : `${variable}.name`;
  }

  getVariable(node: string): string | undefined {
    return this.#variables.get(node);
  }

  #add(node: string, role: 'leader' | 'follower'): string {
    this.#counts[role] += 1;
    const count = this.#counts[role];
    const variable = `${role}${count === 1 ? '' : count}`;
    this.#variables.set(node, variable);
    return variable;
  }
}

function declareFollower(variable: string, excluded: readonly string[]): readonly string[] {
  if (excluded.length === 0) return [`const ${variable} = await cluster.resolve('follower');`];
  const names = excluded.map((other) => `${other}.name`).join(', ');
  return [
    `const ${variable} = await cluster.waitFor.until('another follower', ({ nodes }) =>`,
    `  nodes.find(({ name, raft }) => raft?.role === 'follower' && ![${names}].includes(name)),`,
    ');',
  ];
}
