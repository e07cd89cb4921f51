using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Core.Membership;
using KvStore.Data;

namespace KvStore.Node.Links;

/// <summary>Where a peer is, and how often this process has begun its link anew. Any thread.</summary>
public sealed class PeerAddress(NodeId node, Address address)
{
    private int _restarts = -1;
    private int _changes;
    private volatile bool _isOpen;
    private volatile bool _isMute;
    private volatile bool _isAwaited = true;
    private volatile Address _address = address;

    public NodeId Node => node;

    /// <summary>As the ring has it. Written by the node supervisor alone.</summary>
    public Address Address
    {
        get => _address;
        internal set => _address = value;
    }

    /// <summary>Whether the peer has greeted back and the line has not broken since. Written by the link's actor alone.</summary>
    public bool IsOpen
    {
        get => _isOpen;
        internal set
        {
            if (value != _isOpen) Interlocked.Increment(ref _changes);
            _isOpen = value;
        }
    }

    /// <summary>The highest level that the peer named in its last greeting. Written by the link's actor alone, before <see cref="IsOpen"/>.</summary>
    internal int Level { get; set; }

    /// <summary>How often the line has been opened or lost.</summary>
    public int Changes => Volatile.Read(ref _changes);

    /// <summary>
    /// Whether the first line to the peer is still being made: nothing says yet that it cannot be reached, and what is sent waits for the line.
    /// Written by the link's actor alone.
    /// </summary>
    public bool IsAwaited
    {
        get => _isAwaited;
        internal set => _isAwaited = value;
    }

    /// <summary>Whether somebody is connected there who does not answer. Written by the link's actor alone.</summary>
    public bool IsMute
    {
        get => _isMute;
        internal set => _isMute = value;
    }

    /// <summary>The starts of the peer that this node has seen, in this process and before. Only the peer's link uses it.</summary>
    internal PeerStarts Starts { get; } = new();

    /// <summary>A start that was seen before this process: nothing older, and no other data, speaks for the peer.</summary>
    internal void Remember(PeerStartRecord last) => Starts.Admit(node, last.DataSet, last.Start, last.Process);

    /// <summary>Counts the links to this peer in this process, from 0: none takes another's answers for its own.</summary>
    internal uint NextRestart() => (uint)Interlocked.Increment(ref _restarts);
}
