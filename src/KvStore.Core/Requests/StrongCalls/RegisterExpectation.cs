namespace KvStore.Core.StrongCalls;

/// <summary>The condition of a compare-and-set.</summary>
internal abstract record RegisterExpectation
{
    private RegisterExpectation()
    {
    }

    public abstract bool Matches(VersionedData value);

    /// <summary>No value: never written, or deleted.</summary>
    public sealed record IsAbsent : RegisterExpectation
    {
        public override bool Matches(VersionedData value) => value.Data is null;
    }

    /// <summary>The key has this version, which an earlier reply reported.</summary>
    public sealed record HasVersion(ulong Version) : RegisterExpectation
    {
        public override bool Matches(VersionedData value) => value.Version == Version;
    }

    /// <summary>Exactly these bytes.</summary>
    public sealed record HasData(ReadOnlyMemory<byte> Data) : RegisterExpectation
    {
        public override bool Matches(VersionedData value) => value.Data is { } data && data.Span.SequenceEqual(Data.Span);
    }
}
