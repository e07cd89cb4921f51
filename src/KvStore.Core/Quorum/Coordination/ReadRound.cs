using System.Numerics;
using System.Runtime.InteropServices;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Health;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Coordination;

/// <summary>
/// The state machine for a batch of quorum reads, across partitions. It handles only the common case: each read asks as many
/// healthy primaries as its quorum needs, and they return the same bytes or differ only by a write in progress, which another
/// primary confirms. Only the nearest one must send the value. Any other read continues in a <see cref="GetOperation"/>, which
/// takes over <see cref="AskedOf"/> and <see cref="AgreeingOf"/>. Not thread-safe.
/// <para>Invariants: (1) a result is the newest state of a whole quorum; (2) while all primaries are healthy, every later read of
/// a majority includes one that has it; (3) a read that needs its value never ends with a header. <c>ReadRoundSpec</c> checks
/// these, and compares the round with a <see cref="GetOperation"/>.</para>
/// </summary>
/// <param name="self">The coordinating node, which is asked first if it is a primary.</param>
/// <param name="capacity">The expected number of reads.</param>
internal sealed class ReadRound(NodeId self, int capacity = 1)
{
    private readonly List<Read> _reads = new(capacity);
    private uint _skipped;

    public enum Progress
    {
        Waiting,

        /// <summary>The quorum is met, and <see cref="StateOf"/> is the result.</summary>
        Agreed,

        /// <summary>The reply was not counted, and the read needs a merge and a repair.</summary>
        Differs,
    }

    public Distances Distances { get; init; } = Distances.None;

    /// <summary>The nodes to ask, each with the numbers of its reads in the order of its message.</summary>
    public List<(NodeId Node, List<int> Reads)> Targets { get; } = new(capacity: 2);

    /// <summary>
    /// The further nodes to ask, each with the reads whose results it must confirm. A header suffices. The owner sends these
    /// queries, and clears the list.
    /// </summary>
    public List<(NodeId Node, List<int> Reads)> Confirmations => field ??= [];

    /// <summary>The first healthy candidate of the last read that was added, if it is not asked; otherwise null.</summary>
    public NodeId? SkippedLeader =>
        _skipped == 0 ? null : _reads[^1].PreferenceList.Primaries[BitOperations.TrailingZeroCount(_skipped)];

    /// <summary>Adds a read under the next number. Returns false, and adds nothing, if too few primaries are healthy.</summary>
    public bool TryAdd(PreferenceList preferenceList, Quorum quorum, Func<NodeId, bool> isHealthy, bool needsValue = true)
    {
        var primaries = preferenceList.Primaries;
        var healthy = 0u;
        var local = 0u;
        var shared = 0u;
        for (var i = 0; i < primaries.Length; i++)
        {
            if (!isHealthy(primaries[i])) continue;
            healthy |= 1u << i;
            if (primaries[i] == self) local = 1u << i;
            else if (ReadsAt(primaries[i]) is not null) shared |= 1u << i;
        }

        // A read is agreed once all nodes that it has asked agree. With fewer than its quorum, it could miss a write.
        var needed = Math.Min(primaries.Length, Math.Max(quorum.R, quorum.PR));
        if (BitOperations.PopCount(healthy) < needed) return false;

        // Preferring the peers that other reads already ask saves messages.
        var asked = Distances.IsEmpty ? Fill(Fill(local, shared, needed), healthy, needed) : local;
        while (BitOperations.PopCount(asked) < needed) asked |= (uint)Distances.Nearest(primaries, healthy & ~asked);
        var leader = preferenceList.HasSites ? LeaderAmong(preferenceList, healthy) : Fill(0, healthy, size: 1);
        _skipped = leader & ~asked;
        for (var rest = asked; rest != 0; rest &= rest - 1)
        {
            var node = primaries[BitOperations.TrailingZeroCount(rest)];
            if (ReadsAt(node) is { } reads) reads.Add(_reads.Count);
            else Targets.Add((node, new List<int>(_reads.Capacity) { _reads.Count }));
        }
        var source = local != 0 ? local : (uint)Distances.Nearest(primaries, asked);
        _reads.Add(new Read
        {
            PreferenceList = preferenceList,
            Asked = asked,
            Spare = healthy & ~asked,
            ValueSource = needsValue ? source : 0,
            CopiesNeeded = needed > primaries.Length / 2 ? primaries.Length - needed + 1 : 1,
        });
        return true;
    }

    /// <summary>Whether a node must send the value of a read. For the others, the <see cref="StateHeader"/> suffices.</summary>
    public bool NeedsValueFrom(int number, NodeId node)
    {
        ref var read = ref At(number);
        return read.ValueSource != 0 && read.PreferenceList.Primaries[BitOperations.TrailingZeroCount(read.ValueSource)] == node;
    }

    /// <summary>Returns the reads that a node is asked for, or null if there are none.</summary>
    public List<int>? ReadsAt(NodeId node) => ReadsIn(Targets, node);

    /// <summary>Records a node's reply of any kind. Returns false unless it was awaited.</summary>
    public bool OnReplied(int number, NodeId from)
    {
        ref var read = ref At(number);

        // A peer replies to some reads of a message, and its link then breaks. That refusal concerns only the remaining reads.
        var awaited = read.BitOf(from) & read.Asked & ~read.Replied;
        read.Replied |= awaited;
        return awaited != 0;
    }

    /// <summary>Counts the reply of a complete primary.</summary>
    public Progress OnState(int number, NodeId from, in StoredReply stored, bool isChanging = false)
    {
        ref var read = ref At(number);
        var bit = read.BitOf(from);
        Invariant.Check((bit & read.Asked) != 0, "only a primary that was asked is counted");

        // A node that omitted the value although it was asked for it would leave the read without one.
        if (stored.IsHeader && bit == read.ValueSource) return Progress.Differs;
        if (read.Agreeing == 0)
        {
            read.State = stored;
        }
        else if (read.State.Matches(stored))
        {
            if (read.State.IsHeader) read.State = stored;
        }
        else if (read.IsConfirming)
        {
            var hasResult = read.State.Decode() is { } result && stored.Decode()?.Dominates(result) == true;
            if (!hasResult) return Progress.Differs;
        }
        else
        {
            // The first replica may have missed an acknowledged write that this one has.
            var holders = TakeNewer(ref read, bit, stored, isChanging);
            if (holders == 0) return Progress.Differs;
            if (TryAskToConfirm(number, holders)) return Progress.Waiting;
        }
        read.HasIdleReplica |= !isChanging;
        read.Agreeing |= bit;
        if (read.Agreeing != read.Asked) return Progress.Waiting;
        Invariant.Check(!read.State.IsHeader || read.ValueSource == 0, "a result has the value that its read needs");
        return Progress.Agreed;
    }

    public PreferenceList PreferenceListOf(int number) => At(number).PreferenceList;

    /// <summary>Returns the time to allow for the distance of the nodes that a read has asked.</summary>
    public TimeSpan AllowanceOf(int number) => Distances.AllowanceFor(PreferenceListOf(number).Primaries, At(number).Asked);

    public IEnumerable<NodeId> AskedOf(int number) => NodesOf(number, At(number).Asked);

    /// <summary>Returns the nodes that have replied with <see cref="StateOf"/>, or have confirmed it.</summary>
    public IEnumerable<NodeId> AgreeingOf(int number) => NodesOf(number, At(number).Agreeing);

    public StoredReply StateOf(int number) => At(number).State;

    public OperationTally TallyOf(int number) => new(BitOperations.PopCount(At(number).Agreeing), 0, 0, 0, 0);

    /// <summary>Drops the state of a read that has ended, so that a slow read does not keep the others' values alive.</summary>
    public void OnEnded(int number) => At(number).State = default;

    /// <summary>
    /// Resolves a difference in the last reply, if only replicas that are writing the key are behind. That is normal for a hot
    /// key, and a repair would only repeat the write. Returns the replicas with the newer state, or none if it is unresolved.
    /// </summary>
    private static uint TakeNewer(ref Read read, uint bit, in StoredReply stored, bool isChanging)
    {
        // If a further reply differed, the GetOperation would take over the newer state as the reply of the replica that is
        // behind, and would not repair it.
        var isLastReply = (read.Agreeing | bit) == read.Asked;
        if (!isLastReply) return 0;
        if (read.State.Decode() is not { } earlier) return 0;
        if (stored.Decode() is not { } last) return 0;

        // A replica that is behind and idle has missed the write. Without a repair, it would stay behind after every read.
        // If the newer state is only a header, its replica must be asked for the value.
        if (earlier.Dominates(last)) return isChanging && !read.State.IsHeader ? read.Agreeing : 0;
        if (read.HasIdleReplica || stored.IsHeader) return 0;

        // The states are concurrent. Either one alone may lack an acknowledged write.
        if (!last.Dominates(earlier)) return 0;
        read.State = stored;
        return bit;
    }

    /// <summary>
    /// Asks spare primaries in place of those that are behind. A write has reached only A, and this read has asked A and B. If it
    /// returned that write now, the next read could ask B and C, and go back to the old value.
    /// </summary>
    private bool TryAskToConfirm(int number, uint holders)
    {
        ref var read = ref At(number);
        var primaries = read.PreferenceList.Primaries;
        var isOnEnoughPrimaries = BitOperations.PopCount(holders) >= read.CopiesNeeded;
        var hasEnoughSpares = BitOperations.PopCount(holders | read.Spare) >= read.CopiesNeeded;
        if (isOnEnoughPrimaries || !hasEnoughSpares) return false;

        read.IsConfirming = true;
        read.Agreeing = holders;
        read.Asked = Fill(holders, read.Spare, read.CopiesNeeded);
        for (var rest = read.Asked & ~holders; rest != 0; rest &= rest - 1)
        {
            var node = primaries[BitOperations.TrailingZeroCount(rest)];
            if (ReadsIn(Confirmations, node) is { } reads) reads.Add(number);
            else Confirmations.Add((node, [number]));
        }

        return true;
    }

    private static List<int>? ReadsIn(List<(NodeId Node, List<int> Reads)> targets, NodeId node)
    {
        foreach (ref var target in CollectionsMarshal.AsSpan(targets))
        {
            if (target.Node == node) return target.Reads;
        }
        return null;
    }

    private static uint LeaderAmong(PreferenceList list, uint healthy)
    {
        foreach (var node in list.ServingCandidates)
        {
            var bit = 1u << list.Primaries.IndexOf(node);
            if ((healthy & bit) != 0) return bit;
        }

        return 0;
    }

    /// <summary>Adds the first candidates to a set until it has the size.</summary>
    private static uint Fill(uint set, uint candidates, int size)
    {
        for (var rest = candidates; rest != 0 && BitOperations.PopCount(set) < size; rest &= rest - 1)
            set |= 1u << BitOperations.TrailingZeroCount(rest);
        return set;
    }

    private ref Read At(int number) => ref CollectionsMarshal.AsSpan(_reads)[number];

    private IEnumerable<NodeId> NodesOf(int number, uint set) =>
        PreferenceListOf(number).Primaries.Where((_, position) => (set & (1u << position)) != 0);

    /// <summary>Each set has one bit for each position among the primaries.</summary>
    private struct Read
    {
        public PreferenceList PreferenceList;
        public StoredReply State;
        public uint Asked;

        /// <summary>The healthy primaries that were not asked at first.</summary>
        public uint Spare;

        /// <summary>None if the read needs no value.</summary>
        public uint ValueSource;

        public uint Replied;
        public uint Agreeing;

        /// <summary>The number of primaries that must have a state, so that every later read includes one of them.</summary>
        public int CopiesNeeded;

        public bool HasIdleReplica;

        /// <summary>Whether <see cref="State"/> is final, and the remaining replies only confirm it.</summary>
        public bool IsConfirming;

        public readonly uint BitOf(NodeId node)
        {
            var primaries = PreferenceList.Primaries;
            for (var i = 0; i < primaries.Length; i++)
            {
                if (primaries[i] == node) return 1u << i;
            }
            return 0;
        }
    }
}
