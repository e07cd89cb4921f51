namespace KvStore.Simulator.Expectations;

/// <summary>What a client asks for, whichever port it uses.</summary>
internal enum Verb
{
    Get,
    Set,

    /// <summary>One key of an <c>MSET</c>.</summary>
    SetMany,

    /// <summary>One key of an import.</summary>
    Import,
    Delete,
    GetAndDelete,
    SetIfAbsent,

    /// <summary>Succeeds only if the key has not been written since a read.</summary>
    SetIfUnchanged,

    /// <summary>Replaces what a read has returned, and nothing else.</summary>
    SetWithContext,

    /// <summary>Deletes what a read has returned, and nothing else.</summary>
    DeleteWithContext,
    Increment,
    GetCounter,

    /// <summary><c>HINCRBY</c>.</summary>
    IncrementField,
    GetField,
}
