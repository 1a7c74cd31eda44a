// Auto-indentation for new lines, and indenting or outdenting of blocks of lines.

const step = '  ';

/** Returns the indentation for a new line inserted after `line`. */
export function indentAfter(line: string): string {
  // If a list item starts with a key, its other keys align with that key, after the hyphen.
  const [front = ''] = /^ *(?:- +(?=[\w.-]+:(?:\s|$)))*/.exec(line) ?? [];
  const opens = /:(?: *[|>][-+]?)?$/.test(line);
  return ' '.repeat(front.length) + (opens ? step : '');
}

export function indented(lines: readonly string[]): readonly string[] {
  return lines.map((line) => (line === '' ? line : step + line));
}

export function outdented(lines: readonly string[]): readonly string[] {
  return lines.map((line) => line.replace(/^ {1,2}/, ''));
}
