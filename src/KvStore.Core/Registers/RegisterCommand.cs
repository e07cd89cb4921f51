namespace KvStore.Core.Registers;

/// <summary>
/// A client's operation on a strong key that holds a string or is absent. Any other type yields a <see cref="TypeMismatch"/>.
/// </summary>
internal abstract record RegisterCommand : IRegisterFunction
{
    private RegisterCommand()
    {
    }

    /// <summary>
    /// The expiry of the written value, in milliseconds since 1970 (UTC); 0 for never. Requires
    /// <see cref="Placement.ClusterVersion.Commands"/>.
    /// </summary>
    public long ExpiresAt { get; init; }

    /// <summary>Reads the key.</summary>
    public sealed record Get : RegisterCommand;

    /// <summary>Sets the key unconditionally.</summary>
    public sealed record Put(ReadOnlyMemory<byte> Data) : RegisterCommand;

    /// <summary>Deletes the key unconditionally.</summary>
    public sealed record Delete : RegisterCommand;

    /// <summary>Sets the key, or deletes it for null, if it matches the expectation.</summary>
    public sealed record CompareAndSet(RegisterExpectation Expected, ReadOnlyMemory<byte>? Data) : RegisterCommand;

    bool IRegisterFunction.IsRead => this is Get;

    ulong IRegisterFunction.EarliestVersion => this switch
    {
        Get => ulong.MaxValue,
        CompareAndSet { Expected: RegisterExpectation.HasVersion found } => unchecked(found.Version + 1),
        _ => 1,
    };

    /// <summary>The data that the command writes; null for none.</summary>
    internal ReadOnlyMemory<byte>? NewData => this switch
    {
        Put put => put.Data,
        CompareAndSet set => set.Data,
        _ => default(ReadOnlyMemory<byte>?),
    };

    RegisterDecision IRegisterFunction.Decide(in RegisterContent content, RegisterContext context)
    {
        if (content.Packed is not null)
            return RegisterDecision.NoChange(new TypeMismatch(content.Type, content.Version, content.ExpiresAt));
        var found = new RegisterValue(content.Data, content.Version, []);
        return this switch
        {
            Put put => Changed(put.Data, content),
            Delete when content.Data is not null => Changed(null, content),
            CompareAndSet set when set.Expected.Matches(found) => Changed(set.Data, content),
            CompareAndSet => RegisterDecision.NoChange(new RegisterOutcome.Mismatch(found)),
            _ => RegisterDecision.NoChange(new RegisterOutcome.Done(found, found.Version)),
        };
    }

    object IRegisterFunction.ReplyToRetry(RecentRequest recorded) =>
        new RegisterOutcome.Done(new RegisterValue(NewData, recorded.Version, []), recorded.Version);

    private RegisterDecision Changed(ReadOnlyMemory<byte>? data, in RegisterContent before) =>
        new(true, data, ExpiresAt, new RegisterOutcome.Done(new RegisterValue(data, before.NextVersion, []), before.NextVersion));
}
