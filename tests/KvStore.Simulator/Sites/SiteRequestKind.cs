namespace KvStore.Simulator.Sites;

/// <summary>The requests of a <see cref="SiteLoad"/>, which has equal shares of them.</summary>
internal enum SiteRequestKind
{
    Set,
    LwwSet,
    Increment,
    StrongSet,
    PutItem,
    GetFromOneReplica,
    EventualGetItem,
}
