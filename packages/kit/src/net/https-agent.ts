// Creates an HTTPS agent without loading node:https at startup, because most programs never need it.
import type { Agent, AgentOptions } from 'node:https';

export function createHttpsAgent(options: AgentOptions = {}): Agent {
  return new (process.getBuiltinModule('node:https').Agent)(options);
}
