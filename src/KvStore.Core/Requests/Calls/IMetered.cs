namespace KvStore.Core.Calls;

/// <summary>Times the evaluations of a costly command, and makes it yield when its node has too much of such work.</summary>
internal interface IMetered
{
    /// <summary>Whether it starts again as a repeat, and so may yield although an earlier attempt may have run.</summary>
    bool IsRepeat { get; }

    /// <summary>Returns false if the command must end as not done. Otherwise <see cref="End"/> must follow.</summary>
    bool TryBegin();

    void End();
}
