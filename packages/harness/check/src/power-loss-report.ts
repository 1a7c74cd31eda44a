// Describes the data that had not been synced to disk at a power loss, and formats it for the command line
// and the dashboard. Does no I/O.

export type PowerLossReport = {
  /** For a power loss, what happened to the unsynced writes of each etcd whose disk is simulated. */
  readonly losses?: readonly SimulatedLoss[];
  /** For a power loss, how much file data was unsynced on each disk from `--disk`. */
  readonly unsyncedData?: readonly UnsyncedData[];
};

type SimulatedLoss = { readonly node: string } & Readonly<
  Record<'keptWrites' | 'tornWrites' | 'lostWrites', number>
>;

/** The amount of unsynced file data on one disk. Metadata and deleted files are not counted. */
export type UnsyncedData = {
  readonly node: string;
  readonly path: string;
  /** Null if the amount is unknown. */
  readonly bytes: number | null;
  /** Why the amount is unknown. */
  readonly reason?: string;
};

/** Summarizes the unsynced data of a power loss on one line. Returns undefined for any other fault. */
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
  // Say that metadata is not counted. Otherwise an amount of "none" would suggest that the fault cannot have
  // undone a rename or the creation of a file.
  return phrases.length === 0 ? undefined : [...phrases, 'metadata is not counted'].join(' · ');
}

/**
 * Lists the amount of unsynced data on each disk. Disks with the same amount share an entry, so that a long
 * explanation of an unknown amount appears only once.
 */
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
