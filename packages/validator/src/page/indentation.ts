// Auto-indentation for new lines, and indenting or outdenting of blocks of lines.

const indentUnit = '  ';

/** Returns the indentation for a new line inserted after `line`. */
export function indentAfter(line: string): string {
  // If a list item starts with a key, its other keys align with that key, after the hyphen.
  const [prefix = ''] = /^ *(?:- +(?=[\w.-]+:(?:\s|$)))*/.exec(line) ?? [];
  const opensBlock = /:(?: *[|>][-+]?)?$/.test(line);
  return ' '.repeat(prefix.length) + (opensBlock ? indentUnit : '');
}

export function indentLines(lines: readonly string[]): readonly string[] {
  return lines.map((line) => (line === '' ? line : indentUnit + line));
}

export function outdentLines(lines: readonly string[]): readonly string[] {
  return lines.map((line) => line.replace(/^ {1,2}/, ''));
}
