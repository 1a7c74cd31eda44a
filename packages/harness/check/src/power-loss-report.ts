// What was unsynced in a power loss, and its text for the command line and the dashboard. Does no I/O.

export type PowerLossReport = {
  /** For a power loss, what happened to the unsynced writes of each etcd whose disk is simulated. */
  readonly losses?: readonly SimulatedLoss[];
  /** For a power loss, how much file data was unsynced on each disk from `--disk`. */
  readonly unsyncedData?: readonly UnsyncedData[];
};

type SimulatedLoss = { readonly node: string } & Readonly<
  Record<'keptWrites' | 'tornWrites' | 'lostWrites', number>
>;

/** Counts neither metadata nor deleted files. */
export type UnsyncedData = {
  readonly node: string;
  readonly path: string;
  /** Null if the amount is unknown. */
  readonly bytes: number | null;
  /** Why the amount is unknown. */
  readonly reason?: string;
};

/** Returns undefined for other faults than power losses. */
export function describeUnsyncedData({
  unsyncedData = [],
  losses = [],
}: PowerLossReport): string | undefined {
  const phrases = [
    ...(unsyncedData.length > 0 ? [`unsynced file data: ${formatDisks(unsyncedData)}`] : []),
    ...(losses.length > 0
      ? [`unsynced writes on etcd's simulated disk: ${formatLosses(losses)}`]
      : []),
  ];
  // Without this note, "none" would read as if the fault could not have undone a rename or a new file.
  return phrases.length === 0 ? undefined : [...phrases, 'metadata is not counted'].join(' · ');
}

/** Disks with the same amount share an entry, so that a long reason appears only once. */
function formatDisks(disks: readonly UnsyncedData[]): string {
  const entries = disks.map((disk) => ({ ...disk, amount: formatAmount(disk) }));
  return [...new Set(entries.map(({ amount }) => amount))]
    .map((amount) => {
      const matching = entries.filter((entry) => entry.amount === amount);
      return `${amount} in ${matching.map(({ node, path }) => `${node}:${path}`).join(', ')}`;
    })
    .join('; ');
}

function formatAmount({ bytes, reason }: UnsyncedData): string {
  if (bytes === null) return `unknown (${reason})`;
  if (bytes === 0) return 'none';
  return bytes === 1 ? '1 byte' : `${bytes.toLocaleString('en-US')} bytes`;
}

function formatLosses(losses: readonly SimulatedLoss[]): string {
  const texts = losses
    .filter(({ keptWrites, tornWrites, lostWrites }) => keptWrites + tornWrites + lostWrites > 0)
    .map(
      (loss) =>
        `${loss.node} lost ${loss.lostWrites}, tore ${loss.tornWrites} and kept ${loss.keptWrites}`,
    );
  return texts.join('; ') || 'none';
}
