// Suggests the intended name for a mistyped one.

/** Returns the name with the smallest edit distance from `input`, or undefined if none is close enough. */
export function nearestName(input: string, names: readonly string[]): string | undefined {
  let best: string | undefined;
  let bestDistance = Math.floor(input.length / 4) + 1;
  for (const name of names) {
    // Skip a name whose length differs too much, because the edit distance is at least that difference.
    if (Math.abs(name.length - input.length) > bestDistance) continue;
    const distance = editDistance(input, name);
    if (distance < bestDistance || (distance === bestDistance && best === undefined)) {
      best = name;
      bestDistance = distance;
    }
  }
  return best;
}

/** Counts insertions, deletions, substitutions and transpositions of adjacent characters (Damerau). */
export function editDistance(a: string, b: string): number {
  let previousRow: number[] = [];
  let row = Array.from({ length: b.length + 1 }, (_, i) => i);
  for (let i = 0; i < a.length; i += 1) {
    const nextRow = [i + 1];
    for (let j = 0; j < b.length; j += 1) {
      const substitutionCost = (row[j] ?? 0) + (a[i] === b[j] ? 0 : 1);
      const isSwapped = i > 0 && j > 0 && a[i] === b[j - 1] && a[i - 1] === b[j];
      const transpositionCost = isSwapped ? (previousRow[j - 1] ?? 0) + 1 : Infinity;
      nextRow.push(
        Math.min(substitutionCost, transpositionCost, (row[j + 1] ?? 0) + 1, (nextRow[j] ?? 0) + 1),
      );
    }
    [previousRow, row] = [row, nextRow];
  }
  return row[b.length] ?? 0;
}
