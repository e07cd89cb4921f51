namespace KvStore.Redis.Commands;

/// <summary>The properties of a command that do not depend on its arguments.</summary>
[Flags]
internal enum CommandFlags
{
    None = 0,

    /// <summary>Reads keys and changes nothing.</summary>
    Reads = 1 << 0,

    /// <summary>May store something.</summary>
    Stores = 1 << 1,

    /// <summary>Only removes data, so it still runs when the disk is full.</summary>
    Removes = 1 << 2,

    /// <summary>Cheap, regardless of the size of the value.</summary>
    Fast = 1 << 3,

    /// <summary>Its reply may be larger than a value.</summary>
    Many = 1 << 4,

    /// <summary>As <see cref="Many"/>, if a count follows the key.</summary>
    ManyIfCounted = 1 << 5,

    /// <summary>Needs the members of an object, so it runs on the key's leader even if it only reads.</summary>
    NeedsMembers = 1 << 6,

    /// <summary>Its second argument is the number of keys that follow.</summary>
    CountsKeys = 1 << 7,

    /// <summary>Touches keys that it does not name, so it runs concurrently with no other command of its connection.</summary>
    TouchesAnyKey = 1 << 8,

    /// <summary>Changes the connection's state. Runs alone, after all earlier commands of the connection.</summary>
    ChangesSession = 1 << 9,

    /// <summary>Allowed before authentication.</summary>
    BeforeAuthentication = 1 << 10,

    /// <summary>Only sent to leaders. The Redis listener does not offer it in this form.</summary>
    Internal = 1 << 11,

    /// <summary>May use undeclared keys, which are usually colocated with its own.</summary>
    UsesColocatedKeys = 1 << 12,

    /// <summary>
    /// A put, an addition to a collection or a push. It does not depend on what the key holds, so it runs on each side of a
    /// network partition. Its <see cref="CommandMetadata.MajorityOptions"/> are the exceptions.
    /// </summary>
    Available = 1 << 13,

    /// <summary>
    /// A write whose effect or reply would be wrong on a stale copy, such as a conditional write, an increment or a removal.
    /// Under split-brain protection, it runs only where a majority of the key's primaries is.
    /// </summary>
    NeedsMajority = 1 << 14,

    /// <summary>Needs at most the length of a string, so no replica has to copy its bytes.</summary>
    IgnoresValue = 1 << 15,
}
