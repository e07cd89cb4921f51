namespace KvStore.Core.StrongCalls;

/// <summary>The condition of a compare-and-set.</summary>
internal abstract record StrongExpectation
{
    private StrongExpectation()
    {
    }

    public abstract bool Matches(VersionedData value);

    /// <summary>No value: never written, or deleted.</summary>
    public sealed record IsAbsent : StrongExpectation
    {
        public override bool Matches(VersionedData value) => value.Data is null;
    }

    /// <summary>The key has this version, which an earlier reply reported.</summary>
    public sealed record HasVersion(ulong Version) : StrongExpectation
    {
        public override bool Matches(VersionedData value) => value.Version == Version;
    }

    /// <summary>Exactly these bytes.</summary>
    public sealed record HasData(ReadOnlyMemory<byte> Data) : StrongExpectation
    {
        public override bool Matches(VersionedData value) => value.Data is { } data && data.Span.SequenceEqual(Data.Span);
    }
}
