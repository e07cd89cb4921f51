using System.Buffers.Binary;
using Akka.Actor;
using Akka.Event;
using KvStore.Backups.Full;
using KvStore.Core.Binary;
using KvStore.Core.Causality;
using KvStore.Core.Counting;
using KvStore.Core.Gossip;
using KvStore.Core.Health;
using KvStore.Core.Identity;
using KvStore.Core.Replication;
using KvStore.Data;
using KvStore.Node.Actors;
using KvStore.Node.Changes;
using KvStore.Node.Memory;
using KvStore.Node.Settings;
using KvStore.Storage;
using KvStore.Storage.Iterators;
using KvStore.Upgrade;

namespace KvStore.Node.Disk;

/// <summary>
/// The open data set of an actor system. It is an extension, so that the storage actor and the Akka.Persistence plugins share one
/// engine. It is opened once, before any of them starts, and closed after the last actor has stopped.
/// <para>Thread-safe. Writes go through the <see cref="StorageActor"/>. Reads that need no disk access run on the caller's
/// thread.</para>
/// </summary>
internal sealed class NodeDisk : IExtension
{
    private readonly LoadedValues _loadedValues = new();
    private readonly ActorSystem _system;
    private readonly bool[] _reopened = new bool[PartitionId.MaxCount];
    private readonly Lock _rowsGate = new();
    private readonly Lock _checkpointsGate = new();
    private RowCounts _rows;
    private DataSet? _data;
    private NodeCheckpoints? _checkpoints;
    private IDisposable? _gauges;
    private long _lastWriterId;
    private int _incarnations;
    private volatile OperationTimer? _writeTimer;
    private volatile DiskReaders? _readers;
    private volatile bool _isBehind;
    private volatile bool _isFull;
    private volatile bool _isBroken;

    internal NodeDisk(ActorSystem system)
    {
        _system = system;
        Pace = new BackgroundPace(system.Scheduler);
    }

    /// <summary>The node's data.</summary>
    /// <exception cref="InvalidOperationException">The node has not been started in this actor system.</exception>
    public DataSet Data =>
        _data ?? throw new InvalidOperationException("No node has been started in this actor system: its data set is not open.");

    public LsmStore Store => Data.Store;

    internal ActorSystem ActorSystem => _system;

    /// <summary>Null while the data set is not open.</summary>
    internal CutMarks? Marks => _data?.Marks;

    /// <summary>The position that heartbeats report, or null.</summary>
    internal DataPosition? Position => _data?.History.Position;

    internal BackgroundPace Pace { get; }

    internal LargeValues LargeValues { get; } = new();

    internal DiskDamage Damage { get; } = new();

    public StorageSettings Settings { get; private set; } = null!;

    /// <summary>Whether acknowledged writes are on disk.</summary>
    public bool AcknowledgesDurable => Settings.Sync == Durability.Group;

    /// <summary>
    /// Whether the engine is temporarily not accepting writes. New writes are rejected at once, and those in flight wait.
    /// </summary>
    public bool IsBehind
    {
        get => _isBehind;
        internal set => _isBehind = value;
    }

    /// <summary>
    /// Whether the engine is behind because its disk is full. It still accepts deletes, which use the reserved space.
    /// </summary>
    public bool IsFull
    {
        get => _isFull;
        internal set => _isFull = value;
    }

    /// <summary>Whether the stop cannot be clean: a marker would hide a failure, or has found no space.</summary>
    public bool IsBroken
    {
        get => _isBroken;
        internal set => _isBroken = value;
    }

    /// <summary>The number of keys that each replica last reported, indexed by partition.</summary>
    public long[] Keys { get; } = new long[PartitionId.MaxCount];

    /// <summary>The data in this node's partition logs.</summary>
    internal RowCounts Rows
    {
        get
        {
            lock (_rowsGate) return _rows;
        }
    }

    /// <summary>The keys of the replicas, including tombstones, and the strong keys.</summary>
    internal long AllKeys => Keys.Sum() + Rows.Keys;

    /// <summary>The size of the tables and memtables, before compression.</summary>
    internal long StoredBytes => _data?.Store.UncompressedBytes ?? 0;

    /// <summary>Whether each replica last reported that it may lack keys, indexed by partition.</summary>
    internal bool[] Incomplete { get; } = new bool[PartitionId.MaxCount];

    /// <summary>Whether this start has discarded the end of the commit log, in any attempt to open it.</summary>
    internal bool HasDiscardedTail { get; private set; }

    /// <inheritdoc cref="StartHistory.IsReadmitted"/>
    internal bool IsReadmitted => _data?.History.IsReadmitted == true;

    /// <summary>Null until the storage actor has started.</summary>
    internal DiskReaders? Readers => _readers;

    /// <summary>Whether the node has several shards, which then insert their own records into the memtable.</summary>
    internal bool HasShards { get; private set; }

    internal LogHealthTable LogHealth { get; } = new();

    internal ChangeLists ChangeLists { get; private set; } = null!;

    /// <summary>The machine's time, in milliseconds since 1970.</summary>
    internal long WallMilliseconds => _system.Scheduler.Now.ToUnixTimeMilliseconds();

    internal ForkCheckpoints Forks { get; private set; } = null!;

    internal SpaceWait SpaceWait { get; private set; } = null!;

    /// <summary>The current delays of writes and reads. Reading it never waits for the disk.</summary>
    internal StorageHealth Health
    {
        get
        {
            var readDelay = TimeSpan.Zero;
            foreach (var timer in _readers?.Timers ?? [])
                readDelay = timer.Delay is var delay && delay > readDelay ? delay : readDelay;
            return new StorageHealth(_writeTimer?.Delay ?? TimeSpan.Zero, readDelay, IsFull)
            {
                RecentWrite = _writeTimer?.RecentDuration ?? TimeSpan.Zero,
                IsDamaged = Damage.YieldsLeadership,
            };
        }
    }

    public static NodeDisk Get(ActorSystem system) => system.WithExtension<NodeDisk, NodeDiskProvider>();

    /// <summary>Opens the data set. May succeed once for each actor system.</summary>
    /// <param name="settings">The node's settings.</param>
    /// <param name="startup">The inputs that the node's process supplies.</param>
    /// <param name="mayBeEmpty">Whether an empty directory is treated as new, rather than as lost data.</param>
    /// <exception cref="DataSetException">The directory does not belong to this node, or must no longer be used.</exception>
    /// <exception cref="StorageException">The engine failed to open.</exception>
    public DataSet Open(NodeSettings settings, NodeStartup startup, bool mayBeEmpty = true)
    {
        if (_data is not null) throw new InvalidOperationException("A node has been started in this actor system already.");
        Settings = settings.Storage;
        HasShards = settings.Shards > 1;
        var options = settings.Storage.EngineOptions(startup) with
        {
            CompactionDelay = bytes => Pace.Take(PacedWork.Compaction, bytes),
            OnDamage = Damage.WakeHealer,

            // A background job has no caller that would escalate it.
            OnBug = bug => _system.EventStream.Publish(new PortFailures.Fatal(bug)),
            OnDiscardedTail = OnDiscardedTail,
        };
        _data = DataSet.Open(
            settings.Storage.Directory, options, settings.Id, startup.FreshId, FreshBits(startup), mayBeEmpty,
            engine => ConvertOldData(settings, engine));
        var store = _data.Store;
        Pace.CompressedShare = () => store.CompressedShare;
        // If stamps followed a step of the wall clock, the sides of a network partition would have no stamp for the same time.
        var scheduler = _system.Scheduler;
        var startedAt = scheduler.Now;
        var started = scheduler.HighResMonotonicClock;
        _data.Marks.UseClock(() => startedAt + (scheduler.HighResMonotonicClock - started));
        ChangeLists = new ChangeLists(store, _data.StartNumber);
        Forks = new ForkCheckpoints(startup.FileSystem, settings.Storage.Directory);
        SpaceWait = new SpaceWait(_system, settings.Storage.Directory);
        _gauges = StorageMetrics.Observe(this);
        CloseOnTermination();
        return _data;
    }

    /// <summary>
    /// Returns a new ID for a writer's session or an instance of the storage actor, so that older messages can be ignored.
    /// </summary>
    public long NextLife() => Interlocked.Increment(ref _lastWriterId);

    /// <summary>Returns the next incarnation number of this start, counted across all partitions.</summary>
    public uint NextTenure() => (uint)Interlocked.Increment(ref _incarnations);

    /// <summary>
    /// Returns true if a replica may resume from its saved state, which holds only for its first opening after a clean stop.
    /// The call records that opening.
    /// </summary>
    public bool TakesOver(PartitionId partition)
    {
        var first = !_reopened[partition.Value];
        _reopened[partition.Value] = true;
        return first && Data.IsUnbroken;
    }

    /// <summary>Loads the state of a key if that needs no disk access. Returns false otherwise.</summary>
    public bool TryLoad(ReadOnlySpan<byte> key, out LoadResult result)
    {
        try
        {
            var sink = new StateSink(_loadedValues, key);
            var answer = Store.TryGetCached(key, null, ref sink);
            StorageMetrics.Count(answer);
            result = answer == CachedLookup.Found ? ResultOf(sink.State) : LoadResult.Absent;
            return answer != CachedLookup.NotCached;
        }
        catch (StorageException)
        {
            result = LoadResult.Unreadable;
            return true;
        }
    }

    /// <summary>Loads the state of a key. May block on the disk.</summary>
    public LoadResult Load(ReadOnlySpan<byte> key)
    {
        try
        {
            var sink = new StateSink(_loadedValues, key);
            return Store.Get(key, null, ref sink) ? ResultOf(sink.State) : LoadResult.Absent;
        }
        catch (StorageException)
        {
            // Corruption or an I/O error must never be reported as an absent key.
            return LoadResult.Unreadable;
        }
    }

    /// <summary>Reads a raw record. The bytes are null if there is none.</summary>
    /// <param name="mayWait">Whether the call may block on the disk.</param>
    public RecordLookup TryReadRecord(ReadOnlySpan<byte> key, bool mayWait, out byte[]? bytes)
    {
        var sink = new Copy();
        bytes = null;
        try
        {
            var answer = mayWait
                ? Store.Get(key, null, ref sink) ? CachedLookup.Found : CachedLookup.NotFound
                : Store.TryGetCached(key, null, ref sink);
            if (answer == CachedLookup.Found) bytes = sink.Bytes;
            return answer == CachedLookup.NotCached ? RecordLookup.NeedsDisk : RecordLookup.Done;
        }
        catch (StorageException)
        {
            return RecordLookup.Unreadable;
        }
    }

    /// <summary>Reads a key's encoded state if that needs no disk access. The bytes are null if it has none.</summary>
    /// <param name="isHeader">Whether only the <see cref="StateHeader"/> was copied, which the caller must accept.</param>
    internal RecordLookup TryReadState(
        PartitionId partition, BucketKey name, bool acceptsHeader, out byte[]? bytes, out bool isHeader)
    {
        Span<byte> key = stackalloc byte[DataKeys.StateSize(name)];
        DataKeys.WriteState(key, partition, name);
        var sink = new Copy { AcceptsHeader = acceptsHeader };
        var lookup = TryReadCached(key, ref sink);
        bytes = sink.Bytes;
        isHeader = sink.IsHeader;
        return lookup;
    }

    /// <summary>Starts to read a key that <see cref="Load"/> will need. May block on the disk.</summary>
    internal void Prefetch(ReadOnlySpan<byte> key)
    {
        try
        {
            Store.Prefetch(key);
        }
        catch (StorageException)
        {
            // The load meets the same damage, and reports it.
        }
    }

    /// <summary>Returns the size of a key's state without copying it; 0 if it is absent, unreadable or not cached.</summary>
    internal int CachedSizeOf(PartitionId partition, BucketKey name)
    {
        try
        {
            return Store.TryGetCached(DataKeys.State(partition, name), [], out var length) == CachedLookup.Found ? length : 0;
        }
        catch (StorageException)
        {
            return 0;
        }
    }

    internal void AddRows(RowCounts change)
    {
        lock (_rowsGate) _rows = _rows.Plus(change);
    }

    /// <summary>Call it once the node has a ring. A node that is refused before then leaves its files as they were.</summary>
    internal void UseCurrentFormats()
    {
        Store.SetCompression(Settings.Compressions.Deeper, Settings.Compressions.Level0);
        Data.Marks.Begin();
        Store.OmitFromFilters(DataKeys.AllNames);
    }

    /// <summary>Returns the node's only set of checkpoints, which the first call creates.</summary>
    internal NodeCheckpoints Checkpoints(Func<NodeCheckpoints> create)
    {
        lock (_checkpointsGate) return _checkpoints ??= create();
    }

    internal void OnStorageStarted(OperationTimer writes, DiskReaders readers)
    {
        _writeTimer = writes;
        _readers = readers;
    }

    /// <summary>Closes a data set that no actor has used, so that another can be opened.</summary>
    internal void Discard()
    {
        Close();
        _data = null;
        _gauges = null;
        HasDiscardedTail = false;
    }

    /// <summary>Closes the data set. Idempotent.</summary>
    internal void Close()
    {
        _gauges?.Dispose();
        Interlocked.Exchange(ref _checkpoints, null)?.Dispose();
        _data?.Dispose();
    }

    private void ConvertOldData(NodeSettings settings, LsmStore store)
    {
        if (NodeConversion.Run(settings.Storage.Directory, store, settings.Id, _system.Scheduler.Now) is { } version)
            _system.Log.Info("The data was converted from cluster version {Version}", version);
    }

    private void OnDiscardedTail(string place)
    {
        if (HasDiscardedTail) return;
        HasDiscardedTail = true;
        _system.Log.Warning(
            "The end of the commit log is unreadable, and was discarded: {Place}. After a power failure this is normal. "
            + "Otherwise check the disk. This node compares its data with the other copies", place);
    }

    private void CloseOnTermination()
    {
        try
        {
            _system.RegisterOnTermination(Close);
        }
        catch (InvalidOperationException)
        {
            // The system has terminated during the opening. The directory must not stay locked.
            Close();
            throw;
        }
    }

    /// <summary>
    /// Returns the id of a new data set. It includes the time, so that it differs from the node's earlier data sets.
    /// </summary>
    internal ulong FreshBits(NodeStartup startup)
    {
        Span<byte> bytes = stackalloc byte[NodeId.Size + sizeof(long)];
        startup.FreshId.Write(bytes);
        BinaryPrimitives.WriteInt64LittleEndian(bytes[NodeId.Size..], _system.Scheduler.Now.UtcTicks);
        return StableHash.Of(bytes);
    }

    private RecordLookup TryReadCached(ReadOnlySpan<byte> key, ref Copy sink)
    {
        try
        {
            var answer = Store.TryGetCached(key, null, ref sink);
            StorageMetrics.Count(answer);
            return answer == CachedLookup.NotCached ? RecordLookup.NeedsDisk : RecordLookup.Done;
        }
        catch (StorageException)
        {
            return RecordLookup.Unreadable;
        }
    }

    private LoadResult ResultOf(SiblingSet? set)
    {
        if (set is null) return LoadResult.Unreadable;

        // A large object from an image names the source as the holder of its pages. Other nodes would fetch them from there,
        // after the source has deleted the partition.
        var namesOtherHolder = set.Cells.IsLarge && set.Cells.Holder != Data.Identity.Node;
        return new LoadResult(namesOtherHolder ? set.With(set.Cells.HeldBy(Data.Identity.Node)) : set);
    }

    private struct Copy : IValueSink
    {
        public byte[] Bytes;
        public bool AcceptsHeader;
        public bool IsHeader;

        public void Accept(ReadOnlySpan<byte> value)
        {
            var headerLength = AcceptsHeader ? StateHeader.LengthIn(value) : 0;
            IsHeader = headerLength > 0;
            if (IsHeader) value = value[..headerLength];
            Bytes = GC.AllocateUninitializedArray<byte>(value.Length);
            value.CopyTo(Bytes);
        }

        /// <summary>A replica patches only the header of a state.</summary>
        public void Accept(ReadOnlySpan<byte> head, ReadOnlySpan<byte> rest)
        {
            IsHeader = AcceptsHeader && head.Length + rest.Length >= StateHeader.MinStateBytes;
            if (IsHeader) rest = default;
            Bytes = GC.AllocateUninitializedArray<byte>(head.Length + rest.Length);
            head.CopyTo(Bytes);
            rest.CopyTo(Bytes.AsSpan(head.Length));
        }
    }
}

/// <summary>The extension id of <see cref="NodeDisk"/>.</summary>
internal sealed class NodeDiskProvider : ExtensionIdProvider<NodeDisk>
{
    public override NodeDisk CreateExtension(ExtendedActorSystem system) => new(system);
}
