namespace KvStore.Core.PartitionLogs;

/// <summary>The limits and delays of a partition's log. Safety depends on none of them.</summary>
internal sealed record LogOptions
{
    /// <summary>The wait before a message is repeated. It is extended for each MiB, and doubles with each repetition.</summary>
    public TimeSpan ResendAfter { get; init; } = TimeSpan.FromMilliseconds(250);

    /// <summary>The wait before a confirmation also goes to the members that a majority does not need.</summary>
    public TimeSpan HedgeAfter { get; init; } = TimeSpan.FromMilliseconds(50);

    /// <summary>The limit of every delay that doubles.</summary>
    public TimeSpan LongestPause { get; init; } = TimeSpan.FromSeconds(8);

    /// <summary>How long a chosen batch waits for a successor, with which it is stored and announced at no extra cost.</summary>
    public TimeSpan CommitAfter { get; init; } = TimeSpan.FromMilliseconds(750);

    /// <summary>How long its store waits if it has entries for change lists, because their readers wait for that store.</summary>
    public TimeSpan ListAfter { get; init; } = TimeSpan.FromMilliseconds(80);

    /// <summary>
    /// How long the first member waits for a silent leader before it finishes its work. The others wait longer.
    /// </summary>
    public TimeSpan TakeOverAfter { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>How long a member catches up before it relays its calls, or turns to the other members.</summary>
    public TimeSpan RelayAfter { get; init; } = TimeSpan.FromMilliseconds(200);

    /// <summary>How long a log is idle before its members delete their old batches without waiting for a write.</summary>
    public TimeSpan TrimAfter { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The shortest time between two sweeps that finish their work.</summary>
    public TimeSpan SweepInterval { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>The longest time between two comparisons of the rows. A node lowers it to its scrub interval.</summary>
    public TimeSpan VerifyInterval { get; init; } = TimeSpan.FromDays(30);

    /// <summary>How long the reply to a write may wait for the delivery of its outbox entries.</summary>
    public TimeSpan HoldFor { get; init; } = TimeSpan.FromMilliseconds(250);

    /// <summary>How long a read may wait for a change or a delivery. It is below a client's timeout for one attempt.</summary>
    public TimeSpan WatchFor { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The maximum number of reads that wait for a change. Each occupies one of the node's request slots.</summary>
    public int MaxWatchers { get; init; } = 64;

    public int MaxBatchCalls { get; init; } = 512;

    /// <summary>A batch takes no further call once its changes and replies have this size.</summary>
    public int BatchBytes { get; init; } = 1 << 20;

    /// <summary>A batch takes no further call, and a sweep no further key, once it has loaded records of this size.</summary>
    public int BatchReadBytes { get; init; } = 8 << 20;

    /// <summary>A member that is further behind takes a copy, unless <see cref="RetentionFor"/> allows more.</summary>
    public long MaxRetainedBytes { get; init; } = 8 << 20;

    /// <summary>The limit instead of <see cref="MaxRetainedBytes"/> for a member that keeps fetching.</summary>
    public long MaxRetainedForFetch { get; init; } = 1 << 30;

    /// <summary>The size of the batches in one reply to a fetch. A single batch may exceed it.</summary>
    public int FetchBytes { get; init; } = 2 << 20;

    /// <summary>The size of the rows in one page of a copy. The last one may exceed it.</summary>
    public int PageBytes { get; init; } = 1 << 20;

    /// <summary>Rows of at least this size are copied as an image instead of pages.</summary>
    public long MinImageBytes { get; init; } = 1 << 20;

    /// <summary>A member that is still behind after this many images, failed or not, copies pages.</summary>
    public int MaxImageAttempts { get; init; } = 3;

    /// <summary>A member whose disk has this much to write takes no further batch.</summary>
    public long MaxUnstoredBytes { get; init; } = 4 << 20;

    /// <summary>The largest object that is stored in its key's record instead of in pages.</summary>
    public int SmallObjectBytes { get; init; } = 1 << 10;

    /// <summary>The size from which a string has a row of its own, which a new expiry leaves alone. At least 1.</summary>
    public int LargeStringBytes { get; init; } = 16 << 10;

    /// <summary>The requests and the work that Core does not define; null for none.</summary>
    public ILogExtension? Extension { get; init; }

    /// <summary>Returns how far a member may be behind and still fetch batches. A copy of the rows would cost far more.</summary>
    public long RetentionFor(long rowBytes) => Math.Max(MaxRetainedBytes, rowBytes / 4);

    /// <summary>Returns the doubled pause, up to <see cref="LongestPause"/>.</summary>
    public TimeSpan Doubled(TimeSpan pause) => pause + pause < LongestPause ? pause + pause : Times.Longest(pause, LongestPause);
}
