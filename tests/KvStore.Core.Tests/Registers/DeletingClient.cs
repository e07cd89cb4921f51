using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Registers;
using KvStore.Core.Tests.Checking;

namespace KvStore.Core.Tests.Registers;

/// <summary>A client of leaders that deletes often, puts on version 0, and pauses between operations.</summary>
internal sealed class DeletingClient(
    RegisterWorld world, IReadOnlyList<LeaderNode> leaders, ulong session, HashSet<RequestId> inFlight) : IWorldClient
{
    private const ulong Operations = 12;

    private ulong _sequence;
    private RegisterCall? _ifUnknown;

    public bool IsFinished { get; private set; }

    /// <summary>The versions that its puts created.</summary>
    public List<ulong> Versions { get; } = [];

    /// <summary>The number of successful puts on version 0 to a key that had existed before.</summary>
    public int BegunAgain { get; private set; }

    public void Next()
    {
        IsFinished = _sequence == Operations;
        if (IsFinished)
            return;
        var (id, invoked) = (new RequestId(session, ++_sequence), world.Tick());
        var value = (long)(100 * session + _sequence);
        RegisterCommand command = world.Random.Next(6) switch
        {
            0 => new RegisterCommand.Put(BitConverter.GetBytes(value)),
            1 => new RegisterCommand.CompareAndSet(new RegisterExpectation.HasVersion(0), BitConverter.GetBytes(value)),
            2 or 3 => new RegisterCommand.Delete(),
            _ => new RegisterCommand.Get(),
        };
        _ifUnknown = ChangeOf(command, invoked, RegisterCall.Never, value);
        inFlight.Add(id);
        leaders[world.Random.Next(leaders.Count)].Run(id, command, isRepeat: false, _sequence - 1, result =>
        {
            inFlight.Remove(id);
            if (result.Status == RequestResult.Done)
                OnDone(command, (RegisterOutcome)result.Answer!, invoked, value);
            else if (result.Status == RequestResult.Unknown)
                GiveUp();
            _ifUnknown = null;
            world.MuchLater(Next);
        });
    }

    public void Wake()
    {
    }

    public void GiveUp()
    {
        if (_ifUnknown is { } call)
            world.History.Add(call);
    }

    private static RegisterCall? ChangeOf(RegisterCommand command, long invoked, long returned, long value) => command switch
    {
        RegisterCommand.Put => RegisterCall.Write(invoked, returned, value),
        RegisterCommand.CompareAndSet => RegisterCall.Swap(invoked, returned, 0, value),
        RegisterCommand.Delete => RegisterCall.Write(invoked, returned, 0),
        _ => null,
    };

    private void OnDone(RegisterCommand command, RegisterOutcome outcome, long invoked, long value)
    {
        var found = outcome is RegisterOutcome.Done done ? done.Value : ((RegisterOutcome.Mismatch)outcome).Value;
        var change = outcome is RegisterOutcome.Done ? ChangeOf(command, invoked, world.Tick(), value) : null;
        world.History.Add(
            change ?? RegisterCall.Read(invoked, world.Tick(), found.Data is { } data ? BitConverter.ToInt64(data.Span) : 0));
        if (change is null || found.Data is null)
            return;
        Versions.Add(found.Version);
        if (command is RegisterCommand.CompareAndSet && found.Version > 1)
            BegunAgain++;
    }
}
