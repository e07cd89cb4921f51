namespace KvStore.Node.Accounts;

/// <summary>A login, or the reason why there is none.</summary>
internal readonly record struct LoginResult(Login? Login, LoginFailure Failure = LoginFailure.None)
{
    /// <summary>Whether the same credentials may succeed later.</summary>
    public bool IsTemporary => Failure is LoginFailure.Throttled or LoginFailure.Unconfirmed;

    /// <summary>The error message for the client; empty on success.</summary>
    public string Message => Failure switch
    {
        LoginFailure.None => "",
        LoginFailure.Required => "This port requires a login. Nothing was changed. Give an account and its password.",
        LoginFailure.Wrong =>
            "The account or its credentials are wrong, or it is disabled. Nothing was changed. Check the user and the password.",
        LoginFailure.Throttled => "There are too many login attempts. Nothing was changed. Try again in a few seconds.",
        _ => "This node has just started, and cannot confirm its accounts until it reaches a majority of the nodes. "
            + "Nothing was changed. Try again, or use another node.",
    };

    public static LoginResult Failed(LoginFailure failure) => new(null, failure);
}
